import { html, nothing, type TemplateResult } from "lit-html";
import type { GroupView, RangeView, View } from "../../view/view.ts";
import { headings } from "../actions.ts";
import { leaderOf } from "../words.ts";

function rangeWords({ from, until }: RangeView): string {
  if (from === "" && until === undefined) return "all keys";
  return [from === "" ? "" : `from ${from}`, until === undefined ? "" : `up to ${until}`].join(" ").trim();
}

function row({ name, leader, keys, ranges, rangeCount, leaving }: GroupView): TemplateResult {
  const words = ranges.map(rangeWords).join("; ") || "none yet";
  return html`<tr>
    <th scope="row">${name}</th>
    <td>${leader ?? "none"}</td>
    <td class="number">${keys.toLocaleString("en")}</td>
    <td>
      ${words}${rangeCount > ranges.length ? " ..." : ""}
      ${leaving ? html`<small class="quiet">${rangeWords(leaving)} moves to ${leaving.to}</small>` : nothing}
    </td>
  </tr>`;
}

/** The replicated groups that share the keys, if there are several, as seen by the first group's leader. */
export function groups(view: View): TemplateResult | typeof nothing {
  const all = (leaderOf(view) ?? view.nodes.find(({ report }) => report)?.report)?.groups ?? [];
  if (all.length < 2) return nothing;
  return html`<table class="keys">
    ${headings("group", "leader", "keys", "ranges")}
    <tbody>
      ${all.map(row)}
    </tbody>
  </table>`;
}
