import { HashRing, planMigration } from "@coterie/hashing";
import { html, nothing, type TemplateResult } from "lit-html";
import type { KeyView } from "../../view/view.ts";
import { hashCircle } from "../drawing/hash-circle.ts";

/** Real hash rings have thousands of virtual nodes per node. Here there are only a few, so that each part is visible. */
const options = { virtualNodes: 3, arcs: 1_024 } as const;

/** Draws a hash ring with its nodes and keys, and highlights the keys that move to a new node. */
export function drawRing(
  nodes: readonly string[],
  keys: readonly KeyView[],
  joining: string | undefined,
): TemplateResult {
  const before = new HashRing(nodes, options);
  const after = joining === undefined ? before : new HashRing([...nodes, joining], options);
  const all = joining === undefined ? nodes : [...nodes, joining];
  const moving = keys.filter(({ key }) => before.owner(key) !== after.owner(key)).map(({ key }) => key);
  const plan = joining === undefined ? undefined : planMigration(before, after);
  const percent = Math.round((plan?.share ?? 0) * 100);
  return html`<div class="ring">
    ${hashCircle(
      after,
      all,
      keys.map(({ key }) => key),
      moving,
    )}
    <div>
      ${
        plan === undefined
          ? nothing
          : html`<p><strong>${percent} % of all keys move</strong>, all of them to ${joining}. No other keys move.</p>`
      }
      <table>
        <thead><tr><th scope="col">key</th><th scope="col">node</th></tr></thead>
        <tbody>
          ${keys.map(
            ({ key }) =>
              html`<tr><th scope="row">${key}</th><td>${after.owner(key)}${
                moving.includes(key) ? html` <small>moves from ${before.owner(key)}</small>` : nothing
              }</td></tr>`,
          )}
        </tbody>
      </table>
    </div>
  </div>`;
}
