import { InvalidArgumentError } from "../../errors.ts";
import { apply } from "../../kernel/causal.ts";
import { type MovableTree, movableTree } from "../../tree/movable-tree.ts";
import { MoveLog, treeRoot } from "../../tree/move-log.ts";
import type { Cell, Leaf } from "./leaf.ts";

/** A node with its subtree. The root's name is "". */
export interface TreeNode {
  readonly node: string;
  readonly children: readonly TreeNode[];
}

export interface TreeView {
  /**
   * Creates a node under a parent, or moves it there. If the parent does not exist yet, the node is hidden until the parent is
   * created. Throws InvalidArgumentError if the move would create a cycle.
   */
  move(node: string, parent?: string): void;
  /** Removes a node with its subtree, if it exists. */
  remove(node: string): void;
  has(node: string): boolean;
  parentOf(node: string): string | undefined;
  children(node?: string): string[];
}

/**
 * A tree in a document. The time of a move exceeds the number of document operations that the writer had seen. The number of
 * operations in a version therefore shows which moves can be discarded.
 */
export const treeLeaf: Leaf<TreeView, TreeNode> = {
  type: movableTree,
  dots: movableTree.dots,
  value(state: MovableTree) {
    interface Growing extends TreeNode {
      readonly children: Growing[];
    }
    const root: Growing = { node: treeRoot, children: [] };
    const open = [root];
    for (let at = open.pop(); at !== undefined; at = open.pop())
      for (const node of movableTree.children(state, at.node)) {
        const child = { node, children: [] };
        at.children.push(child);
        open.push(child);
      }
    return root;
  },
  isEmpty: (state: MovableTree) => movableTree.children(state, treeRoot).length === 0,
  restore(view, value, { state, replica }: Cell<MovableTree>) {
    const movers = new Map([...state.store].map(({ node, id }) => [node, id]));
    const open = [value];
    for (let at = open.pop(); at !== undefined; at = open.pop())
      for (const { node, children } of at.children) {
        const isFree = view.parentOf(node) === undefined && (movers.get(node) ?? replica) === replica;
        // Another replica may have moved the parent below the node. To avoid a cycle, the node is then restored under the root.
        if (isFree) view.move(node, state.store.places.isBelow(at.node, node) ? treeRoot : at.node);
        open.push({ node, children });
      }
  },
  view(cell: Cell<MovableTree>) {
    const { replica } = cell;
    const put = (node: string, parent: string | undefined): void => {
      const before = movableTree.parentOf(cell.state, node);
      const time = cell.operations + 1;
      cell.change(
        (state) =>
          parent === undefined
            ? movableTree.remove(state, replica, node, time)
            : movableTree.move(state, replica, node, parent, time),
        () => {
          const stands = movableTree.parentOf(cell.state, node) === parent;
          const fits = before === undefined || !cell.state.store.places.isBelow(before, node);
          if (stands && fits) put(node, before);
        },
      );
    };
    return {
      move: (node, parent = treeRoot) => put(node, parent),
      remove(node) {
        if (node === treeRoot) throw new InvalidArgumentError("The root cannot be moved or removed.");
        if (movableTree.parentOf(cell.state, node) !== undefined) put(node, undefined);
      },
      has: (node) => movableTree.has(cell.state, node),
      parentOf: (node) => movableTree.parentOf(cell.state, node),
      children: (node = treeRoot) => movableTree.children(cell.state, node),
    };
  },
  forget(state: MovableTree, upTo) {
    apply(movableTree.dots, state, new MoveLog(), state.store.idle(upTo));
  },
};
