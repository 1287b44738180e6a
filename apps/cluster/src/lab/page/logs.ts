import { html, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../view/view.ts";
import { consensusOf, lastOf, termNumber, terms, termWords } from "./words.ts";

const shown = 24;
/** The number of colours for terms, so that consecutive terms have different colours. Each square also shows its term. */
const colours = 6;

function square({ report }: NodeView, index: number): TemplateResult {
  const entry = report?.log.find((one) => one.index === index);
  if (entry === undefined) return html`<td class="none"></td>`;
  const isCommitted = index <= report!.commitIndex;
  const { consensus } = report!;
  const term = termWords(entry.term, consensus);
  const title = `${index}: ${entry.what}, ${terms[consensus]} ${term}${isCommitted ? "" : ", not committed"}`;
  return html`<td class="term-${termNumber(entry.term, consensus) % colours} ${isCommitted ? "committed" : "open"}" title=${title}>
    ${term}
  </td>`;
}

/** Shows the last entries of all logs, with a row for each node and a column for each log index. */
export function logs(view: View): TemplateResult {
  const last = lastOf(view);
  const first = Math.max(1, last - shown + 1);
  const indexes = Array.from({ length: shown }, (_, i) => first + i);
  if (last === 0) return html`<p class="quiet">No node reports its log.</p>`;
  return html`<div class="scroll" role="group" aria-label="The last entries of the logs" tabindex="0">
    <table class="logs">
      <caption>
        Entries ${first.toLocaleString("en")} to ${last.toLocaleString("en")}, each with its ${terms[consensusOf(view)]}
      </caption>
      <tbody>
        ${view.nodes.map(
          (node) => html`<tr>
            <th scope="row">${node.id}</th>
            ${indexes.map((index) => square(node, index))}
          </tr>`,
        )}
      </tbody>
    </table>
  </div>`;
}
