import { html, type TemplateResult } from "lit-html";
import type { View } from "../../view/view.ts";
import { changed } from "../actions.ts";
import { later, loading } from "../later.ts";

const keysMax = 10;
const module = later(() => import("./ring.ts"));
let isJoining = false;

/** Shown while the cluster has no keys. */
const examples = ["apple", "kiwi", "lemon", "mango", "olive", "plum"].map((key) => ({
  key,
  revision: 0,
  bytes: 0,
  text: undefined,
}));

/** Shows which node would own each key with consistent hashing, and which keys would move to a new node. */
export function placement({ nodes, keys }: View): TemplateResult {
  const ids = nodes.map(({ id }) => id);
  const own = keys.latest.slice(0, keysMax);
  const joining = `n${Math.max(...ids.map((id) => Number(/\d+$/.exec(id)?.[0] ?? 0))) + 1}`;
  const toggle = (): void => {
    isJoining = !isJoining;
    changed();
  };
  const draw = module()?.drawRing;
  return html`<button type="button" aria-pressed=${isJoining} @click=${toggle}>
      ${isJoining ? `Remove ${joining}` : `Add ${joining}`}
    </button>
    ${draw ? draw(ids, own.length > 0 ? own : examples, isJoining ? joining : undefined) : loading}`;
}
