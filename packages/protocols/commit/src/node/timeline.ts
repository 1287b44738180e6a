import { escapeXml, type NodeId } from "@coterie/ports";
import type { StepState } from "../core/effects.ts";
import type { TransactionId } from "../core/transaction-id.ts";

/** Data of the event `step`. Steps from several nodes can be combined if the nodes' clocks agree. */
export interface Step {
  readonly transaction: TransactionId;
  readonly node: NodeId;
  /** Undefined for the coordinator itself. */
  readonly participant: string | undefined;
  readonly state: StepState;
  /** Milliseconds since 1970, by the node's wall clock. */
  readonly at: number;
}

export interface TimelineOptions {
  /** The transaction to draw. Default: the transaction of the first step. */
  readonly transaction?: TransactionId;
  /** Title of the drawing. Default: the transaction's id. */
  readonly title?: string;
  /** End of the time axis, for transactions that are still running. Default: the time of the last step. */
  readonly until?: number;
}

/** All lengths in pixels. */
const labelWidth = 190;
const chartWidth = 720;
const rowHeight = 34;
const marginTop = 66;
const barHeight = 18;
/** Used to estimate whether a text fits into its bar. If not, the bar has only a tooltip. */
const pixelsPerCharacter = 7;
const rowsMax = 1_000;

const style = `
.commit-timeline{background:#fff;--ink:#24292f;--line:#d0d7de;--work:#8c959f;--vote:#0969da;--blocked:#cf222e;--good:#1a7f37;--bad:#9a6700}
@media(prefers-color-scheme:dark){.commit-timeline{background:#0d1117;--ink:#e6edf3;--line:#30363d;--work:#6e7681;--vote:#58a6ff;--blocked:#f85149;--good:#3fb950;--bad:#d29922}}
.commit-timeline text{font:12px system-ui,sans-serif;fill:var(--ink)}
.commit-timeline .title{font-weight:600}
.commit-timeline .axis{stroke:var(--line)}
.commit-timeline .bar text{fill:#fff}
.commit-timeline .work{fill:var(--work)}.commit-timeline .vote{fill:var(--vote)}
.commit-timeline .good{fill:var(--good)}.commit-timeline .bad{fill:var(--bad)}
.commit-timeline .blocked{fill:var(--blocked)}`;

const classes: Readonly<Record<StepState, string>> = {
  working: "work",
  "read-only": "work",
  voting: "vote",
  preparing: "vote",
  deciding: "vote",
  prepared: "blocked",
  "in-doubt": "blocked",
  committing: "good",
  committed: "good",
  aborting: "bad",
  aborted: "bad",
  forcing: "bad",
  forced: "bad",
};

const labels: { readonly [State in StepState]?: string } = { prepared: "blocked", "in-doubt": "in doubt" };

/**
 * Draws one transaction as a self-contained SVG with a row for the coordinator and each participant. Each bar is one state
 * with its duration. Red bars show where a participant was blocked: it had prepared and waited for the decision. All text is
 * escaped.
 */
export function drawTimeline(steps: readonly Step[], options: TimelineOptions = {}): string {
  const wanted = options.transaction ?? steps[0]?.transaction;
  const own = steps.filter(({ transaction }) => transaction === wanted).sort((a, b) => a.at - b.at);
  const start = own[0]?.at ?? 0;
  const end = Math.max(options.until ?? start, own.at(-1)?.at ?? start, start + 1);
  const rows = [...Map.groupBy(own, rowOf)].slice(0, rowsMax);
  // The coordinator always gets the first row.
  rows.sort(
    ([, [a]], [, [b]]) => Number(a!.participant !== undefined) - Number(b!.participant !== undefined),
  );
  const width = labelWidth + chartWidth + 40;
  const height = marginTop + rows.length * rowHeight + 10;
  const x = (at: number): number => round(labelWidth + (chartWidth * (at - start)) / (end - start));
  const ticks = [0, 0.25, 0.5, 0.75, 1].map((part) =>
    tick(x(start + part * (end - start)), part * (end - start), height),
  );
  return [
    `<svg class="commit-timeline" xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${escapeXml(options.title ?? wanted ?? "No transaction")}</title>`,
    `<style>${style}</style>`,
    `<text class="title" x="10" y="22">${escapeXml(options.title ?? wanted ?? "No transaction")}</text>`,
    ...ticks,
    ...rows.map(([name, row], index) => drawRow(name, row, marginTop + index * rowHeight, x, end)),
    "</svg>",
    "",
  ].join("\n");
}

function rowOf({ node, participant }: Step): string {
  return participant === undefined ? `${node} coordinates` : `${node}/${participant}`;
}

function tick(x: number, ms: number, height: number): string {
  const text = `<text x="${x}" y="46" text-anchor="middle">${round(ms)} ms</text>`;
  return `${text}<line class="axis" x1="${x}" y1="52" x2="${x}" y2="${height - 6}"/>`;
}

function drawRow(
  name: string,
  row: readonly Step[],
  y: number,
  x: (at: number) => number,
  end: number,
): string {
  const bars = row.map((step, index) => {
    const until = row[index + 1]?.at ?? end;
    return bar(step.state, x(step.at), x(until), y, until - step.at);
  });
  return `<g><text x="10" y="${y + 13}">${escapeXml(shorten(name))}<title>${escapeXml(name)}</title></text>${bars.join("")}</g>`;
}

function bar(state: StepState, from: number, to: number, y: number, ms: number): string {
  const label = labels[state] ?? state;
  // Keeps states without a duration visible.
  const width = Math.max(2, round(to - from));
  const text = `${label} ${round(ms)} ms`;
  const fits = [text, label].find(({ length }) => length * pixelsPerCharacter < width) ?? "";
  return `<g class="bar"><title>${escapeXml(text)}</title><rect class="${classes[state] ?? "work"}" x="${from}" y="${y}" width="${width}" height="${barHeight}"/><text x="${from + 4}" y="${y + 13}">${escapeXml(fits)}</text></g>`;
}

function shorten(text: string): string {
  return text.length > 26 ? `${text.slice(0, 25)}…` : text;
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
