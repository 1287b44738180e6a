import type { HashRing } from "@coterie/hashing";
import { html, nothing, svg, type TemplateResult } from "lit-html";
import { onCircle, type Place } from "./circle.ts";

const size = 360;
const middle: Place = { x: size / 2, y: size / 2 };
const [inner, outer] = [92, 116];
const labelMax = 14;
const labelHeight = 13;
const hashes = 2 ** 32;

interface Part {
  readonly owner: string;
  readonly from: number;
  readonly to: number;
}

/** The parts of the circle by owner, from 0 to 1. */
function partsOf(ring: HashRing): Part[] {
  const parts: Part[] = [];
  for (let cell = 0; cell < ring.cells; cell++) {
    const owner = ring.ownerAt((cell * hashes) / ring.cells);
    const last = parts.at(-1);
    const to = (cell + 1) / ring.cells;
    if (last?.owner === owner) parts[parts.length - 1] = { ...last, to };
    else parts.push({ owner, from: cell / ring.cells, to });
  }
  return parts;
}

function arc({ from, to }: Part, near: number, far: number): string {
  const at = (share: number, radius: number): string => {
    const { x, y } = onCircle(middle, radius, share);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  const large = to - from > 0.5 ? 1 : 0;
  return `M${at(from, far)}A${far} ${far} 0 ${large} 1 ${at(to, far)}L${at(to, near)}A${near} ${near} 0 ${large} 0 ${at(from, near)}Z`;
}

function drawPart(part: Part, ids: readonly string[]): TemplateResult {
  const isWide = part.to - part.from > 0.035;
  const { x, y } = onCircle(middle, (inner + outer) / 2, (part.from + part.to) / 2);
  return svg`<g class="part term-${ids.indexOf(part.owner) % 6}">
    <path d=${arc(part, inner, outer)}><title>${part.owner}</title></path>
    ${isWide ? svg`<text x=${x} y=${y + 4}>${part.owner}</text>` : nothing}
  </g>`;
}

/** Draws the keys from top to bottom, and moves a label down if it would cover the label above it on the same side. */
function drawKeys(ring: HashRing, keys: readonly string[], moving: readonly string[]): TemplateResult[] {
  const placed = keys.map((key) => ({ key, ...onCircle(middle, outer + 12, ring.hash(key) / hashes) }));
  const lowest = [0, 0];
  return placed
    .sort((a, b) => a.y - b.y)
    .map(({ key, x, y: wanted }) => {
      const side = Number(x >= middle.x);
      const y = Math.max(wanted, lowest[side]! + labelHeight);
      lowest[side] = y;
      // A label in the upper half also moves outwards, so that it stays outside the ring.
      const reach = Math.sqrt(Math.max(0, (outer + 12) ** 2 - (y - middle.y) ** 2));
      const away = Math.max(reach, Math.abs(x - middle.x));
      return drawKey(ring, key, { x: middle.x + (side ? away : -away), y }, moving.includes(key));
    });
}

function drawKey(ring: HashRing, key: string, { x, y }: Place, isMoving: boolean): TemplateResult {
  const near = onCircle(middle, outer, ring.hash(key) / hashes);
  const isRight = x >= middle.x;
  const words = key.length > labelMax ? `${key.slice(0, labelMax - 1)}…` : key;
  return svg`<g class="key ${isMoving ? "moves" : ""}">
    <title>${key} belongs to ${ring.owner(key)}</title>
    <line x1=${near.x} y1=${near.y} x2=${x} y2=${y} />
    <text x=${x + (isRight ? 4 : -4)} y=${y + 4} text-anchor=${isRight ? "start" : "end"}>${words}</text>
  </g>`;
}

/** Draws the parts of a hash ring and its keys, and highlights the `moving` keys. A node's position in `ids` selects its colour. */
export function hashCircle(
  ring: HashRing,
  ids: readonly string[],
  keys: readonly string[],
  moving: readonly string[],
): TemplateResult {
  return html`<svg class="hash-circle" viewBox="-60 30 ${size + 120} ${size - 60}" role="img" aria-label="The nodes' parts of the circle">
    ${partsOf(ring).map((part) => drawPart(part, ids))}
    ${drawKeys(ring, keys, moving)}
  </svg>`;
}
