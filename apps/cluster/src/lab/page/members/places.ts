import type { View } from "../../view/view.ts";
import { onCircle, type Place } from "../drawing/circle.ts";
import { leaderOf } from "../words.ts";

export const width = 520;
export const height = 520;
const middle: Place = { x: width / 2, y: height / 2 };
const ringRadius = 160;
/** Disconnected nodes are shown outside of the ring. */
const farRadius = 206;
const border = (ringRadius + farRadius) / 2;

export function isCut({ lab }: View, one: string, other: string): boolean {
  return (lab?.cuts ?? []).some((pair) => pair.includes(one) && pair.includes(other));
}

/** The nodes that are connected to a node, directly or through others. */
function sideOf(view: View, first: string): ReadonlySet<string> {
  const side = new Set([first]);
  for (const one of side)
    for (const { id } of view.nodes) if (id !== one && !isCut(view, one, id)) side.add(id);
  return side;
}

/** The nodes outside of the largest part of a partitioned cluster. Of two equal parts, the leader's part counts as larger. */
export function apart(view: View): readonly string[] {
  const ids = view.nodes.map(({ id }) => id);
  const leader = leaderOf(view)?.id;
  const sides = ids.map((id) => sideOf(view, id));
  const weight = (side: ReadonlySet<string>): number => side.size + (side.has(leader ?? "") ? 0.5 : 0);
  const [most] = sides.sort((a, b) => weight(b) - weight(a));
  return ids.filter((id) => !most!.has(id));
}

/** The positions of all nodes: on a ring or, for disconnected nodes, outside of it. */
export function placesOf(view: View): ReadonlyMap<string, Place> {
  const { nodes } = view;
  const far = apart(view);
  return new Map(
    nodes.map(({ id }, i) => {
      const radius = nodes.length === 1 ? 0 : far.includes(id) ? farRadius : ringRadius;
      return [id, onCircle(middle, radius, i / nodes.length)] as const;
    }),
  );
}

/** Whether a position is outside of the ring. */
export function isFar({ x, y }: Place): boolean {
  return Math.hypot(x - middle.x, y - middle.y) > border;
}

/** Whether a position is in the upper half. */
export function isAbove({ y }: Place): boolean {
  return y < middle.y - 1;
}
