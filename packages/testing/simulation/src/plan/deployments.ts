import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { happens, pick, shuffle } from "../time/chance.ts";
import type { Fault } from "./plan.ts";

/**
 * Draws up to four rolling deployments, which alternate between the second release and the first. Some reach only a part of
 * the nodes, and some restart all nodes at once.
 */
export function drawDeployments(nodes: readonly NodeId[], durationMs: number, random: Random): Fault[] {
  const count = pick(random, [1, 2, 2, 3, 4]);
  const shareMs = (durationMs * 0.95) / count;
  return Array.from({ length: count }, (_, turn) => {
    const reached = happens(random, 0.75) ? nodes.length : random.between(1, nodes.length);
    const beginsMs = (turn + random.float() / 2) * shareMs;
    const gapMs = (pick(random, [0, 0.1, 0.25, 0.5]) * shareMs) / reached;
    return shuffle(random, nodes)
      .slice(0, reached)
      .map(
        (node, i): Fault => ({
          do: "crash",
          kind: "process",
          atMs: Math.round(beginsMs + i * gapMs),
          forMs: random.between(10, happens(random, 0.8) ? 300 : 3_000),
          node,
          release: turn % 2 === 0 ? 2 : 1,
        }),
      );
  }).flat();
}
