import { apply, Delta, slicesOf } from "../kernel/causal.ts";
import { nextDot } from "../kernel/context.ts";
import type { MovableTree } from "./movable-tree.ts";
import { MoveLog } from "./move-log.ts";
import { moves } from "./moves.ts";

/**
 * Discards moves although earlier ones may still arrive; returns the delta, or undefined if the state would not shrink or the
 * delta would have too many gaps.
 *
 * Each node keeps its last move, which still wins over earlier ones. A late move could turn that move into a cycle, and leave the
 * node without a parent. So the edges of the tree are repeated at time 0, and the late move is the one that is skipped.
 */
export function compact(state: MovableTree, replica: string): MovableTree | undefined {
  const last = state.store.lastMoves();
  const idle = [...state.store].filter((move) => last.get(move.node) !== move);
  const { id, counter } = nextDot(state.context, replica);
  const edges = [...last.values()]
    // Neither a removal nor a move to the root can create a cycle.
    .filter(({ parent }) => parent)
    .map(({ node, parent }, at) => ({ id, counter: counter + at, time: 0, node, parent }));
  const events = [...idle, ...edges];
  // Dropping only some of the moves could change the tree.
  const fits = (): boolean => slicesOf(moves, new Delta(new MoveLog(), events)).length === 1;
  return idle.length > edges.length && fits() ? apply(moves, state, new MoveLog(edges), events) : undefined;
}
