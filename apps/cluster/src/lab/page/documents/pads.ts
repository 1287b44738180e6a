import { html, type TemplateResult } from "lit-html";
import type { View } from "../../view/view.ts";
import { later, loading } from "../later.ts";
import { apart } from "../members/places.ts";
import type { Pad } from "./pad.ts";

const name = "notes";
const module = later(() => import("./pad.ts"));
let open: readonly Pad[] | undefined;

/** Shows the shared text. Under `coterie start`, shows it twice, so that users can edit through two disconnected nodes. */
export function pads(view: View): TemplateResult {
  const { lab, nodes } = view;
  const ids = nodes.map(({ id }) => id);
  const { Pad } = module() ?? {};
  if (Pad === undefined) return loading;
  open ??= (lab ? [ids[0], ids.at(-1)] : [undefined]).map((id) => new Pad(name, id));
  const cutOff = apart(view);
  for (const pad of open) {
    // The editor of a removed node moves to another node, which then receives this page's edits.
    if (pad.node !== undefined && !ids.includes(pad.node)) {
      const used = open.map(({ node }) => node);
      const running = ids.filter((id) => lab?.processes[id] === "running");
      pad.moveTo(running.findLast((id) => !used.includes(id)) ?? running[0] ?? ids[0]!);
    }
    pad.offer(ids, cutOff);
  }
  return html`<div class="pads">${open.map(({ element }) => element)}</div>`;
}
