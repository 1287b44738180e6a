import { html, type TemplateResult } from "lit-html";
import type { View } from "../../view/view.ts";
import { later, loading } from "../later.ts";
import type { Pad } from "./pad.ts";

const name = "notes";
const module = later(() => import("./pad.ts"));
let open: readonly Pad[] | undefined;

/** Shows the shared text. Under `coterie start`, shows it twice, so that users can edit through two disconnected nodes. */
export function pads({ lab, nodes }: View): TemplateResult {
  const ids = nodes.map(({ id }) => id);
  const { Pad } = module() ?? {};
  if (Pad === undefined) return loading;
  open ??= (lab ? [ids[0], ids.at(-1)] : [undefined]).map((id) => new Pad(name, id));
  for (const pad of open) pad.offer(ids);
  return html`<div class="pads">${open.map(({ element }) => element)}</div>`;
}
