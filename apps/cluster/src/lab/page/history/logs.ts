import { html, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../../view/view.ts";
import { logTable, type Square } from "../drawing/log-table.ts";
import { consensusOf, lastOf, termNumber, terms, termWords } from "../words.ts";

const shown = 24;

function squareOf({ report }: NodeView, index: number): Square | undefined {
  const entry = report?.log.find((one) => one.index === index);
  if (entry === undefined) return undefined;
  const isCommitted = index <= report!.commitIndex;
  const { consensus } = report!;
  const text = termWords(entry.term, consensus);
  const title = `${index}: ${entry.what}, ${terms[consensus]} ${text}${isCommitted ? "" : ", not committed"}`;
  return { term: termNumber(entry.term, consensus), isCommitted, text, title };
}

/** Shows the last entries of all logs. */
export function logs(view: View): TemplateResult {
  const last = lastOf(view);
  const first = Math.max(1, last - shown + 1);
  const indexes = Array.from({ length: shown }, (_, i) => first + i);
  if (last === 0) return html`<p class="quiet">No node reports its log.</p>`;
  const caption = `Entries ${first.toLocaleString("en")} to ${last.toLocaleString("en")}, each with its ${terms[consensusOf(view)]}`;
  const rows = view.nodes.map((node) => ({ id: node.id, squares: indexes.map((i) => squareOf(node, i)) }));
  return html`<div class="scroll" role="group" aria-label="The last entries of the logs" tabindex="0">
    ${logTable(caption, rows)}
  </div>`;
}
