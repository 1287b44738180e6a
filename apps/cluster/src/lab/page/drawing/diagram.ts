// The files of this folder draw plain data. The demo's page and the player of apps/playground both use them.
import { html, nothing, svg, type TemplateResult } from "lit-html";

/** A message in a time diagram. `looks` are CSS classes. */
export interface Line {
  readonly from: string;
  readonly to: string;
  readonly sentAt: number;
  readonly endAt: number;
  /** The fraction of the distance to the receiver that the line covers. */
  readonly reach: number;
  readonly isLost: boolean;
  readonly looks: string;
  readonly title: string;
  readonly choose: (event: Event) => void;
}

/** A period of one node, or of all nodes. */
export interface Span {
  readonly node?: string | undefined;
  readonly from: number;
  readonly to: number;
  readonly looks: string;
  readonly text: string;
}

/** An event of a node. `label` is written next to it, and `text` is its tooltip. */
export interface Mark {
  readonly node: string;
  readonly at: number;
  readonly looks: string;
  readonly text: string;
  readonly label?: string | undefined;
}

export interface Diagram {
  readonly title: string;
  readonly lanes: readonly { readonly id: string; readonly looks: string }[];
  readonly from: number;
  readonly to: number;
  /** The moment that is shown. */
  readonly at: number;
  readonly lines: readonly Line[];
  readonly spans?: readonly Span[];
  readonly marks?: readonly Mark[];
  readonly rowHeight?: number;
  /** Whether the keyboard reaches the messages: Tab enters the diagram, the arrow keys move, and Enter chooses. */
  readonly hasKeys?: boolean;
}

const margin = 22;
const defaultRowHeight = 52;
/** The width of the column with the names. Like positions on the time axis, it is a percentage of the diagram's width. */
const namesWidth = 9;

function along({ from, to }: Diagram, at: number): number {
  return namesWidth + (99 - namesWidth) * Math.min(1, Math.max(0, (at - from) / (to - from)));
}

/** Where a line from height `a` to height `b` ends. It ends between two rows rather than on a third node's row. */
export function endHeight(line: Line, a: number, b: number, rowHeight: number): number {
  const rows = Math.abs(b - a) / rowHeight;
  const nearest = Math.round(rows * line.reach);
  const isOnThird = nearest > 0 && nearest < rows && Math.abs(rows * line.reach - nearest) < 0.25;
  // A message in transit moves steadily.
  const isOver = line.isLost || line.endAt === line.sentAt;
  return a + (b - a) * (isOver && isOnThird ? (nearest - 0.5) / rows : line.reach);
}

function onKey(event: KeyboardEvent, line: Line): void {
  const own = event.currentTarget as SVGGElement;
  if (event.key === "Enter" || event.key === " ") line.choose(event);
  else if (event.key.startsWith("Arrow")) {
    const other = /Right|Down/.test(event.key) ? own.nextElementSibling : own.previousElementSibling;
    if (other?.matches(".message")) (other as SVGGElement).focus();
  } else return;
  event.preventDefault();
}

function drawLine(shown: Diagram, line: Line, a: number, b: number): TemplateResult {
  const { sentAt, endAt, isLost } = line;
  const y2 = endHeight(line, a, b, shown.rowHeight ?? defaultRowHeight);
  // A message that was sent before the diagram begins enters it from the left.
  const y1 = sentAt < shown.from ? a + ((y2 - a) * (shown.from - sentAt)) / (endAt - sentAt) : a;
  const [x1, x2] = [along(shown, sentAt), along(shown, endAt)];
  return svg`<g
    class="message ${line.looks}"
    role=${shown.hasKeys ? "button" : nothing}
    tabindex=${shown.hasKeys ? (line === shown.lines[0] ? 0 : -1) : nothing}
    @click=${line.choose}
    @keydown=${(event: KeyboardEvent) => onKey(event, line)}
  >
    <title>${line.title}</title>
    <line class="grip" x1="${x1}%" y1=${y1} x2="${x2}%" y2=${y2} />
    <line x1="${x1}%" y1=${y1} x2="${x2}%" y2=${y2} marker-end=${isLost ? "url(#lost)" : "url(#arrow)"} />
  </g>`;
}

/** A time diagram with a row for each node and a line for each message. */
export function diagram(shown: Diagram): TemplateResult {
  const { lanes, lines, spans = [], marks = [], rowHeight = defaultRowHeight } = shown;
  const height = 2 * margin + (lanes.length - 1) * rowHeight;
  const rowOf = (node: string): number => margin + lanes.findIndex(({ id }) => id === node) * rowHeight;
  const now = along(shown, shown.at);
  return html`<svg class="diagram" width="100%" height=${height} role=${shown.hasKeys ? "group" : "img"} aria-label="${shown.title}: ${lines.length} messages between ${lanes.length} nodes">
    <defs>
      <marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto-start-reverse">
        <path d="M0 0.5 8 4 0 7.5Z" fill="context-stroke" />
      </marker>
      <marker id="lost" viewBox="0 0 8 8" refX="4" refY="4" markerWidth="8" markerHeight="8">
        <path d="M1 1 7 7M7 1 1 7" stroke="context-stroke" stroke-width="1.5" />
      </marker>
    </defs>
    ${lanes.map(
      ({ id, looks }) => svg`<g class="lane ${looks}">
        <text x="0" y=${rowOf(id) + 5}>${id}</text>
        <line x1="${namesWidth}%" x2="99%" y1=${rowOf(id)} y2=${rowOf(id)} />
      </g>`,
    )}
    ${spans.map(({ node, from, to, looks, text }) => {
      const [x, width] = [along(shown, from), along(shown, to) - along(shown, from)];
      const [y, tall] = node === undefined ? [0, height] : [rowOf(node) - 6, 12];
      return svg`<rect class="span ${looks}" x="${x}%" width="${width}%" y=${y} height=${tall}><title>${text}</title></rect>`;
    })}
    ${lines.map((line) => drawLine(shown, line, rowOf(line.from), rowOf(line.to)))}
    ${marks.map(({ node, at, looks, text, label }) => {
      const [x, y] = [along(shown, at), rowOf(node)];
      return svg`<g class="mark ${looks}">
        <title>${text}</title>
        <circle cx="${x}%" cy=${y} r="4.5" />
        ${label ? svg`<text x="${x}%" y=${y - 9}>${label}</text>` : nothing}
      </g>`;
    })}
    <line class="now" x1="${now}%" x2="${now}%" y1="0" y2=${height} />
  </svg>`;
}
