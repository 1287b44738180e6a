import { html, type TemplateResult } from "lit-html";

export interface Square {
  /** Selects the colour. */
  readonly term: number;
  readonly isCommitted: boolean;
  readonly text: string;
  readonly title: string;
}

export interface LogRow {
  readonly id: string;
  /** One for each column; undefined where the log has no entry. */
  readonly squares: readonly (Square | undefined)[];
  /** Shown in place of the squares. */
  readonly note?: string;
}

/** The number of colours for terms, so that consecutive terms have different colours. */
const colours = 6;

function drawSquare(square: Square | undefined): TemplateResult {
  if (square === undefined) return html`<td class="none"></td>`;
  const { term, isCommitted, text, title } = square;
  return html`<td class="term-${term % colours} ${isCommitted ? "committed" : "open"}" title=${title}>${text}</td>`;
}

/** Shows the entries of several logs, with a row for each node and a column for each log index. */
export function logTable(caption: string, rows: readonly LogRow[]): TemplateResult {
  return html`<table class="logs">
    <caption>${caption}</caption>
    <tbody>
      ${rows.map(({ id, squares, note }) => html`<tr><th scope="row">${id}</th>${note ? html`<td class="none" colspan=${squares.length}>${note}</td>` : squares.map(drawSquare)}</tr>`)}
    </tbody>
  </table>`;
}
