import { escapeMarkup } from "@coterie/ports";
import { HASHES } from "../hash/mix.ts";
import { type MigrationPlan, planMigration, shares } from "../migration/plan.ts";
import type { CellPlacement } from "../placement.ts";
import { arcPath, hue, round, svg } from "./svg.ts";

export interface DrawOptions {
  /** Default: the strategy and the number of nodes. */
  readonly title?: string | undefined;
}

/** The maximum number of rows. The last row sums up the remaining nodes. */
const ROWS_MAX = 24;
/** The number of hashes looked up around the circle. More would not be visible. */
const SAMPLES = 2048;
const WIDTH = 860;
const CENTRE = 190;
const BARS_LEFT = 400;
const BARS_WIDTH = 300;

/**
 * Draws a placement as an SVG document: which node owns which part of the circle, and each node's share next to its
 * fair share. With a second placement it also shows what moves, in the colours of the new owners and as text. O(cells).
 *
 * @throws NoNodesError, MismatchedHashError as `planMigration`
 */
export function draw(placement: CellPlacement, after?: CellPlacement, options: DrawOptions = {}): string {
  const latest = after ?? placement;
  const plan = after === undefined ? undefined : planMigration(placement, after);
  const colours = coloursOf(placement, latest);
  const rows = barRows(placement, latest, colours);
  const moves = plan === undefined ? [] : moveLines(plan);
  const top = 70;
  const movesTop = top + rows.length * 24 + 34;
  const title = options.title ?? `${latest.strategy}, ${latest.size} nodes`;
  const body = [
    `<text class="title" x="24" y="34">${escapeMarkup(title)}</text>`,
    circle(placement, latest, plan, colours),
    `<text class="faint" x="${BARS_LEFT}" y="${top - 20}">share of all keys, against the fair share (dashed)</text>`,
    ...rows.map((row, position) => row(top + position * 24)),
    ...moves.map(
      (line, position) =>
        `<text x="${BARS_LEFT}" y="${movesTop + position * 20}">${escapeMarkup(line)}</text>`,
    ),
  ];
  const height = Math.max(2 * CENTRE + 40, movesTop + moves.length * 20 + 10);
  return svg(WIDTH, height, title, moves.join(". "), body.join("\n"));
}

/** A colour for each node. Added and removed nodes come first, so that they always have a row. */
function coloursOf(before: CellPlacement, after: CellPlacement): Map<string, string> {
  const ids = new Set([...before.nodes(), ...after.nodes()].map(({ id }) => id));
  const inBoth = (id: string): boolean => before.has(id) && after.has(id);
  const ordered = [...ids].sort((a, b) => Number(inBoth(a)) - Number(inBoth(b)) || (a < b ? -1 : 1));
  return new Map(ordered.map((id, position) => [id, hue(position)]));
}

function circle(
  before: CellPlacement,
  after: CellPlacement,
  plan: MigrationPlan | undefined,
  colours: ReadonlyMap<string, string>,
): string {
  const path = ({ owner, start, end }: OwnedArc, inner: number, outer: number, tip: string): string =>
    `<path fill="${colours.get(owner)}" d="${arcPath(CENTRE, CENTRE + 30, inner, outer, start, end)}"><title>${escapeMarkup(tip)}</title></path>`;
  const ring = sampleOwners(before).map((arc) => path(arc, 100, 138, arc.owner));
  if (plan === undefined) return ring.join("\n");
  const moved = sampleOwners(after, (hash, owner) => before.ownerAt(hash) !== owner).map((arc) =>
    path(arc, 144, 156, `to ${arc.owner}`),
  );
  const labels = [
    `<text x="${CENTRE}" y="${CENTRE + 26}" text-anchor="middle">${percent(plan.share)} moves</text>`,
    `<text class="faint" x="${CENTRE}" y="${CENTRE + 46}" text-anchor="middle">at least ${percent(plan.least)} must move</text>`,
  ];
  const rest = `<path class="rest" d="${arcPath(CENTRE, CENTRE + 30, 149, 151, 0, 1)}"/>`;
  return [...ring, rest, ...moved, ...labels].join("\n");
}

interface OwnedArc {
  readonly owner: string;
  readonly start: number;
  end: number;
}

/** The owners around the circle, as far as the samples tell, without the hashes for which `shown` returns false. */
function sampleOwners(
  placement: CellPlacement,
  shown: (hash: number, owner: string) => boolean = () => true,
): OwnedArc[] {
  const arcs: OwnedArc[] = [];
  for (let sample = 0; sample < SAMPLES; sample++) {
    const hash = Math.floor(((sample + 0.5) * HASHES) / SAMPLES);
    const owner = placement.ownerAt(hash);
    if (!shown(hash, owner)) continue;
    const [start, end] = [sample / SAMPLES, (sample + 1) / SAMPLES];
    const last = arcs.at(-1);
    if (last?.owner === owner && last.end === start) last.end = end;
    else arcs.push({ owner, start, end });
  }
  return arcs;
}

/** Returns one function for each row. The function draws the bar of a node's share at a vertical position. */
function barRows(
  before: CellPlacement,
  after: CellPlacement,
  colours: ReadonlyMap<string, string>,
): ((y: number) => string)[] {
  const [old, now] = [shares(before), shares(after)];
  const weights = new Map([...before.nodes(), ...after.nodes()].map(({ id, weight }) => [id, weight]));
  const total = after.nodes().reduce((sum, { weight }) => sum + weight, 0);
  const ids = [...colours.keys()];
  const shown = ids.slice(0, ids.length > ROWS_MAX ? ROWS_MAX - 1 : ROWS_MAX);
  const largest = Math.max(...old.values(), ...now.values());
  const rows = shown.map((id) => (y: number) => {
    const share = now.get(id) ?? 0;
    const was = old.get(id);
    const fair = now.has(id) ? weights.get(id)! / total : 0;
    const x = (part: number): number => round(BARS_LEFT + 70 + (part / largest) * (BARS_WIDTH - 70));
    const note =
      before === after || was === share ? "" : was === undefined ? " (new)" : ` (was ${percent(was)})`;
    return [
      `<text x="${BARS_LEFT}" y="${y + 13}">${escapeMarkup(shorten(id))}</text>`,
      `<rect x="${x(0)}" y="${y + 2}" width="${round(x(share) - x(0))}" height="14" rx="2" fill="${colours.get(id)}"/>`,
      `<line class="mean" x1="${x(fair)}" x2="${x(fair)}" y1="${y}" y2="${y + 18}"/>`,
      `<text x="${BARS_LEFT + BARS_WIDTH + 12}" y="${y + 13}">${percent(share)}${note}</text>`,
    ].join("\n");
  });
  if (shown.length === ids.length) return rows;
  const hidden = ids.slice(shown.length);
  const share = hidden.reduce((sum, id) => sum + (now.get(id) ?? 0), 0);
  rows.push(
    (y) =>
      `<text class="faint" x="${BARS_LEFT}" y="${y + 13}">and ${hidden.length} more nodes with ${percent(share)} together</text>`,
  );
  return rows;
}

function moveLines(plan: MigrationPlan): string[] {
  const largest = [...plan.moves].sort((a, b) => b.share - a.share).slice(0, 8);
  const lines = largest.map(({ from, to, share, ranges }) => {
    const pieces = `${ranges.length} ${ranges.length === 1 ? "range" : "ranges"}`;
    return `${shorten(from)} gives ${shorten(to)} ${percent(share)} of all keys in ${pieces}`;
  });
  if (plan.moves.length > largest.length)
    lines.push(`and ${plan.moves.length - largest.length} smaller moves`);
  return lines;
}

function percent(share: number): string {
  return `${(100 * share).toFixed(share < 0.095 ? 2 : 1)} %`;
}

function shorten(id: string): string {
  return id.length > 9 ? `${id.slice(0, 8)}\u2026` : id;
}
