import { linkTo } from "../address.ts";
import { bytesText, distanceText, numberText, shortened } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Cell, TextCell } from "../panel.ts";

/** One huge value must not make a page slow. */
const textMax = 300;

const plain = (text: string | number): string =>
  typeof text === "number" ? numberText(text) : shortened(text, textMax);

export const noAnswer: Html = html`<span class="none">no answer</span>`;

/** Whether a cell is aligned like a number. */
export function isNumber(cell: Cell | undefined): boolean {
  if (typeof cell !== "object" || cell === null) return typeof cell === "number";
  return "bytes" in cell || ("text" in cell && typeof cell.text === "number");
}

/** The cell as short text, for the labels of a row's controls. */
export function cellText(cell: Cell | undefined): string | undefined {
  const text = typeof cell === "object" && cell !== null && "text" in cell ? cell.text : cell;
  return typeof text === "object" || text === undefined ? undefined : shortened(String(text), 60);
}

function renderText({ text, link, tone, as, note }: TextCell): Html {
  const classes = [as, tone ?? (text === 0 && "quiet")].filter(Boolean).join(" ");
  const start = classes && html` class="${classes}"`;
  const main = link
    ? html`<a${start} href="${linkTo(link)}">${plain(text)}</a>`
    : html`<span${start}>${plain(text)}</span>`;
  const space = note !== undefined && note.length < 12 ? "\u00a0" : " ";
  return html`${main}${note && html`${space}<small>${shortened(note, textMax)}</small>`}`;
}

function renderTime(at: number, now: number): Html {
  const time = new Date(at);
  if (Number.isNaN(time.getTime())) return html`<span class="quiet">never</span>`;
  return html`<time datetime="${time.toISOString()}" title="${time.toUTCString()}">${distanceText(at, now)}</time>`;
}

export function renderCell(cell: Cell | undefined, now: number): Html {
  if (cell === null) return noAnswer;
  if (cell === 0) return renderText({ text: 0 });
  // Plain numbers may be ids or years, so they get no separators.
  if (typeof cell !== "object") return html`${plain(String(cell ?? ""))}`;
  if ("at" in cell) return renderTime(cell.at, now);
  if ("bytes" in cell) return html`${bytesText(cell.bytes)}`;
  return "text" in cell ? renderText(cell) : html`${plain(String(cell))}`;
}
