// A chart is drawn on the server. Positions are percentages, so it fills any width while its text keeps its size.
import { numberText } from "../format.ts";
import { type Html, html } from "../html.ts";

/** The steps that all charts of a page share. */
export interface TimeAxis {
  readonly from: number;
  readonly stepMs: number;
  /** For each step: whether the node has missed all or a part of it. */
  readonly missed: readonly ("all" | "part" | undefined)[];
}

export interface Line {
  readonly label: string;
  /** One for each step. Undefined: nothing was measured. */
  readonly values: readonly (number | undefined)[];
  /** Without a tone, the values are only shown at the pointer. */
  readonly tone?: "lead" | "warn" | "bad";
}

export interface Chart {
  readonly title: string;
  /** Says what is measured. */
  readonly about: string;
  /** Whether the values are milliseconds. Otherwise `about` names the unit. */
  readonly isDuration?: boolean;
  readonly lines: readonly Line[];
  /** Something unusual, in a sentence. */
  readonly finding?: string | undefined;
}

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
const units = [
  [day, "d"],
  [hour, "h"],
  [minute, "min"],
  [second, "s"],
  [1, "ms"],
] as const;

const longGridSteps: readonly number[] = [
  ...[15, 30].map((count) => count * second),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * minute),
  ...[1, 2, 6, 12, 24].map((count) => count * hour),
];

const roundedText = (value: number): string =>
  numberText(value >= 10 ? Math.round(value) : Number(value.toPrecision(2)));

/** `0.4 ms`, `45 s`, `1.5 min`. */
export function timeSpanText(ms: number): string {
  const [size, unit] = units.find(([size]) => ms >= size) ?? [1, "ms"];
  return `${roundedText(ms / size)} ${unit}`;
}

const clockOf = (at: number): string => new Date(at).toISOString().slice(11, 16);

/** `Sun 27 Dec`. */
const dateOf = (at: number): string => new Date(at).toUTCString().replace(/^(\w+), 0?(\d+ \w+).*/, "$1 $2");

/** `Sun 27 Dec 14:30 UTC`. */
export const momentText = (at: number): string => `${dateOf(at)} ${clockOf(at)} UTC`;

/** `Sun 27 Dec 14:30 to 16:00 UTC`. */
export function rangeText(from: number, to: number): string {
  const end = dateOf(from) === dateOf(to) ? `${clockOf(to)} UTC` : momentText(to);
  return `${dateOf(from)} ${clockOf(from)} to ${end}`;
}

const percent = (fraction: number): string => `${Number((100 * fraction).toFixed(2))}%`;

/** A round distance between the lines of the grid, of which at most four reach `highest`. */
function gridStepFor(highest: number, isDuration: boolean): number {
  const least = Math.max(highest / 4, isDuration ? 0.5 : 1);
  if (isDuration && least > 10 * second && least <= day) return longGridSteps.find((ms) => ms >= least)!;
  const unit = isDuration && least > day ? day : 1;
  const power = 10 ** Math.floor(Math.log10(least / unit));
  return [1, 2, 5, 10].map((factor) => factor * power * unit).find((step) => step >= least)!;
}

function renderTimes({ from, stepMs, missed }: TimeAxis): Html[] {
  const spanMs = missed.length * stepMs;
  const everyMs = spanMs <= hour ? 10 * minute : spanMs <= day ? 4 * hour : day;
  const marks: Html[] = [];
  for (let at = Math.ceil(from / everyMs) * everyMs; at < from + spanMs; at += everyMs) {
    const x = percent((at - from) / spanMs);
    // A day takes two lines, so that seven of them fit on a phone.
    const words = at % day === 0 ? dateOf(at).split(" ", 2) : [clockOf(at)];
    const texts = words.map(
      (word, i) => html`<text class="time" x="${x}" y="100%" dy="${16 + 13 * i}">${word}</text>`,
    );
    marks.push(html`<line x1="${x}" x2="${x}" y2="100%"/>${texts}`);
  }
  return marks;
}

/** Each value is level for the length of its step, so that a single one can be seen. */
function pathOf(values: Line["values"], top: number): string {
  const yOf = (value: number): number => Number((100 - (100 * value) / top).toFixed(1));
  return values
    .map((value, i) => {
      if (value === undefined) return "";
      return `${values[i - 1] === undefined ? `M${i} ` : "V"}${yOf(value)}h1`;
    })
    .join("");
}

function renderMissed({ missed }: TimeAxis): Html[] {
  return (["all", "part"] as const).map((kind) => {
    const steps = missed.map((one, i) => (one === kind ? `M${i} 0h1v100h-1z` : ""));
    return html`<path class="missed ${kind}" d="${steps.join("")}"/>`;
  });
}

/** The style sheet shows the values of the step under the pointer, and otherwise those of the last step. */
function renderPoints(
  { from, stepMs, missed }: TimeAxis,
  lines: readonly Line[],
  textOf: (value: number) => string,
): Html[] {
  const width = percent(1 / missed.length);
  return missed.map((kind, i) => {
    const known = lines.filter(({ values }) => values[i] !== undefined);
    const values = known.map(({ label, values }) => `${label} ${textOf(values[i]!)}`).join(" · ");
    const text = values || (kind === "all" ? "not seen by this node" : "nothing measured");
    const time = rangeText(from + i * stepMs, from + (i + 1) * stepMs);
    return html`<g><rect x="${percent(i / missed.length)}" width="${width}" height="100%"/><text y="-30">${time}</text><text y="-14">${text}</text></g>`;
  });
}

export function renderChart(
  axis: TimeAxis,
  { title, about, isDuration = false, lines, finding }: Chart,
): Html {
  const textOf = isDuration ? timeSpanText : roundedText;
  const drawn = lines.filter(({ tone }) => tone !== undefined);
  const highest = Math.max(0, ...drawn.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const gridStep = gridStepFor(highest, isDuration);
  const count = Math.max(1, Math.ceil(highest / gridStep));
  const grid = Array.from({ length: count + 1 }, (_, i) => {
    const y = percent(1 - i / count);
    return html`<line x2="100%" y1="${y}" y2="${y}"/><text class="value" x="-6" y="${y}" dy="4">${i === 0 ? 0 : textOf(i * gridStep)}</text>`;
  });
  const paths = drawn.map(
    ({ tone, values }) => html`<path class="${tone}" d="${pathOf(values, count * gridStep)}"/>`,
  );
  const legend =
    drawn.length > 1 && drawn.map(({ tone, label }) => html` <span class="key ${tone}">${label}</span>`);
  return html`<figure class="chart" data-key="${title}"><figcaption><h3>${title}</h3>
<p class="about">${about}${legend}</p>${finding && html`<p class="warning">${finding}</p>`}</figcaption>
<svg role="img" aria-label="${title}. The highest value is ${textOf(highest)}." tabindex="-1">
<g class="grid">${grid}${renderTimes(axis)}</g>
<svg viewBox="0 0 ${axis.missed.length} 100" preserveAspectRatio="none">${renderMissed(axis)}${paths.reverse()}</svg>
<g class="points">${renderPoints(axis, lines, textOf)}</g></svg></figure>`;
}
