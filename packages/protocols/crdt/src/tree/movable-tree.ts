import { describe } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import { apply, causal, replace, slicesOf } from "../kernel/causal.ts";
import { nextDot } from "../kernel/context.ts";
import type { Causal, CausalType } from "../kernel/dot-store.ts";
import { copy } from "../kernel/lattice.ts";
import { stampAfter } from "../registers/lww-register.ts";
import { positionAt, type TreePlace } from "./chosen-place.ts";
import { type Destination, type Move, MoveLog, treeRoot } from "./move-log.ts";
import { moves } from "./moves.ts";

/** All moves that are kept, and the resulting tree. */
export type MovableTree = Causal<MoveLog>;

export interface MovableTreeType extends CausalType<MoveLog> {
  /**
   * Creates a node under a parent, or moves the node there with its subtree; returns the delta. The root is "". If the parent
   * does not exist, the node is hidden until the parent is created. The time of the move is later than all moves that this
   * replica has seen, and at least `time` (default 0, at most 2^52 - 2^32). Throws InvalidArgumentError if the parent is the
   * node itself or below it, or if you pass a place and the place or the parent does not exist.
   *
   * To choose a place among the siblings, pass it before the time. A number is always a time: write an index as `{ index }`.
   * Without a place, the node goes last if a child of the parent has a chosen place. Otherwise, the children are sorted by name.
   */
  move(
    state: MovableTree,
    replica: string,
    node: string,
    parent: string,
    placeOrTime?: TreePlace | number,
    time?: number,
  ): MovableTree;
  /**
   * Removes a node with its subtree. If a concurrent move is later, the moved node survives, whether it is the removed node or
   * a descendant that was moved elsewhere. If the node does not exist, nothing changes and the delta is empty. Throws
   * InvalidArgumentError for the root.
   */
  remove(state: MovableTree, replica: string, node: string, time?: number): MovableTree;
  /**
   * Discards moves up to a time, except those that the tree still needs; returns the delta. Afterwards, each node has one move,
   * and a removed node can be created again without its former subtree. The latest move is always kept.
   *
   * Choose a time such that all replicas have all moves up to that time, and all future moves will be later. A replica has all
   * moves up to the lowest `time` among the states that it merged from each replica, including its own. Exchange these times
   * and use the lowest. With a later time, replicas still converge, but moves that arrive afterwards may have a different
   * result.
   */
  forget(state: MovableTree, upTo: number): MovableTree;
  /** The time of the latest move that this replica has seen; 0 if there are no moves. */
  time(state: MovableTree): number;
  /** The moves that are kept, in order. */
  moves(state: MovableTree): Move[];
  /** Whether a node is connected to the root. */
  has(state: MovableTree, node: string): boolean;
  parentOf(state: MovableTree, node: string): string | undefined;
  /** The children of a node in their chosen order, or else sorted by name. */
  children(state: MovableTree, node: string): string[];
}

/**
 * A tree with a move operation that creates neither cycles nor duplicates (Kleppmann et al., "A highly-available move operation
 * for replicated trees", 2021). Use it for folders, outlines and scene graphs. All replicas apply all moves in the order of
 * their Lamport timestamps. To insert a late move, the later moves are undone and applied again.
 *
 * A move costs O(depth). Late moves are inserted together at the next read, which pays for the moves that it applies again.
 */
export const movableTree: MovableTreeType = {
  // The 2 is the version of the encoding. Version 1 had no dots.
  ...causal("movable-tree-2", moves),
  dots: moves,
  move(state, replica, node, parent, placeOrTime, time = 0) {
    return typeof placeOrTime === "number"
      ? moveTo(state, replica, node, parent, undefined, placeOrTime)
      : moveTo(state, replica, node, parent, placeOrTime, time);
  },
  remove(state, replica, node, time = 0) {
    checkNode(node);
    if (state.store.places.parentOf(node) === undefined)
      return replace(state, state.store, [], new MoveLog());
    return put(state, replica, node, { parent: undefined }, time);
  },
  forget(state, upTo) {
    if (!Number.isSafeInteger(upTo) || upTo < 0)
      throw new InvalidArgumentError(`A time must be an integer of at least 0, not ${upTo}.`);
    // Always keep the latest move. Its time ensures that new moves are later.
    const idle = state.store.idle(upTo).filter(({ time }) => time < state.store.time);
    const delta = apply(moves, state, new MoveLog(), idle);
    return "sharesContext" in state || slicesOf(moves, delta).length === 1 ? delta : copy(movableTree, state);
  },
  time: (state) => state.store.time,
  moves: (state) =>
    [...state.store].map(({ id, counter, time, node, parent, position }) => ({
      id,
      counter,
      time,
      node,
      parent,
      ...(position && { position }),
    })),
  has: (state, node) => state.store.places.isConnected(node),
  parentOf: (state, node) => state.store.places.parentOf(node),
  children: (state, node) => state.store.places.children(node),
};

/** `movableTree.move` with separate parameters for the place and the time. */
export function moveTo(
  state: MovableTree,
  replica: string,
  node: string,
  parent: string,
  place: TreePlace | undefined,
  time: number,
): MovableTree {
  const { places } = state.store;
  if (typeof parent === "object" && parent !== null)
    throw new InvalidArgumentError(
      `The name of a node must be well-formed text, not ${describe(parent)}. Pass the parent before the place. The root is "".`,
    );
  checkName(parent);
  if (places.isBelow(parent, node))
    throw new InvalidArgumentError(
      `${JSON.stringify(node)} cannot be moved below itself: move ${JSON.stringify(parent)} out of it first.`,
    );
  checkParent(state, parent, place);
  const chosen = place === undefined && places.isOrdered(parent) ? "last" : place;
  const position =
    chosen === undefined
      ? undefined
      : positionAt(places, node, parent, chosen, nextDot(state.context, replica));
  return put(state, replica, node, { parent, position }, time);
}

/** Adds a move; returns the delta. */
export function put(
  state: MovableTree,
  replica: string,
  node: string,
  { parent, position }: Destination,
  earliest: number,
): MovableTree {
  checkNode(node);
  const { time } = stampAfter({ time: state.store.time, replica }, replica, earliest);
  const dot = nextDot(state.context, replica);
  return apply(
    moves,
    state,
    new MoveLog([{ id: dot.id, counter: dot.counter, time, node, parent, position }]),
    [dot],
  );
}

/** A move without a place may come before the creation of its parent. */
function checkParent(state: MovableTree, parent: string, place: TreePlace | undefined): void {
  const { places } = state.store;
  if (place !== undefined && !places.isConnected(parent))
    throw new InvalidArgumentError(
      `The parent ${describe(parent)} is not in the tree. Create it before you choose a place under it. The root is "".`,
    );
  if ((parent === "first" || parent === "last") && places.hasPositions() && !places.has(parent))
    throw new InvalidArgumentError(
      `The tree has no node "${parent}". If you mean the place, pass the parent before it. The root is "".`,
    );
}

function checkNode(node: string): void {
  checkName(node);
  if (node === treeRoot) throw new InvalidArgumentError("The root cannot be moved or removed.");
}

function checkName(node: string): void {
  if (typeof node !== "string" || !node.isWellFormed())
    throw new InvalidArgumentError(`The name of a node must be well-formed text, not ${describe(node)}.`);
}
