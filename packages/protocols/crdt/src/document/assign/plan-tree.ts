import { checkBoolean, describe } from "../../arguments.ts";
import { getOrCreate } from "../../collections.ts";
import { hunksBetween } from "../../diff/hunks.ts";
import { InvalidArgumentError } from "../../errors.ts";
import { text } from "../../kernel/codec.ts";
import type { MovableTree } from "../../tree/movable-tree.ts";
import { type MoveLog, treeRoot } from "../../tree/move-log.ts";
import { latticeAccess, type Target } from "../contents/writing.ts";
import { checkedValue } from "../fingerprint.ts";
import type { Cell } from "../leaves/leaf.ts";
import { send, type TreeNode, type TreeView } from "../leaves/tree.ts";
import type { Write } from "./assignment.ts";
import { arrayOf, objectOf } from "./plan.ts";

export function planTree({ writing, entry, value, skipsRefused: isRestore }: Target): Write<TreeView> {
  const current = writing.contents.value(entry) as TreeNode;
  const [before, after] = [parentsOf(current), parentsOf(value)];
  const { ordered } = objectOf(value);
  checkBoolean("ordered", ordered);
  // Positions end the order by name for good, so an unsorted array alone must not introduce them.
  const keepsOrder = ordered === true || (entry.store as MoveLog | undefined)?.places.hasPositions() === true;
  const dropsOrder = keepsOrder && isRestore === true && ordered !== true;
  const nodes = [...before.keys()];
  const isUnchanged =
    !(current.ordered ? dropsOrder : ordered) &&
    before.size === after.size &&
    [...after].every(
      ([node, parent], at) => before.get(node) === parent && (!keepsOrder || nodes[at] === node),
    );
  if (isUnchanged) return undefined;
  const families = new Map<string, string[]>();
  for (const [node, parent] of after)
    if (parent !== undefined) getOrCreate(families, parent, () => []).push(node);
  // Only for a tree that has moves already: the entry of a new list item is a placeholder.
  const cell = (): Cell<MovableTree> => latticeAccess.required.cell(writing, entry) as Cell<MovableTree>;
  const isPlaced = (node: string): boolean => cell().state.store.places.positionOf(node) !== undefined;
  return (tree) => {
    // Parents are placed before their children, so no move creates a cycle.
    for (const [parent, children] of families)
      if (dropsOrder) sortByName(cell(), parent, children);
      else if (keepsOrder) arrange(tree, parent, children);
      else for (const node of children) if (tree.parentOf(node) !== parent) tree.move(node, parent);
    // A node that was removed earlier returns with its former children, so these are looked up after the moves.
    for (const node of after.keys())
      for (const child of tree.children(node)) if (!after.has(child)) tree.remove(child);
    // One chosen place makes the tree ordered, even if no node had to move.
    const first = families.get(treeRoot)?.[0];
    if (ordered && before.size > 1 && first !== undefined && ![...after.keys()].some(isPlaced))
      tree.move(first, treeRoot, "first");
  };
}

/** Moves only the children that are missing or out of order, so concurrent moves of the others survive. */
function arrange(tree: TreeView, parent: string, children: readonly string[]): void {
  for (const [, , start, end] of hunksBetween(tree.children(parent), children))
    for (let at = start; at < end; at++)
      tree.move(children[at]!, parent, at === 0 ? "first" : { after: children[at - 1]! });
}

/** Puts children under a parent, and removes their chosen places. */
function sortByName(cell: Cell<MovableTree>, parent: string, children: readonly string[]): void {
  const { places } = cell.state.store;
  for (const node of children)
    if (places.parentOf(node) !== parent || places.positionOf(node) !== undefined)
      send(cell, node, { parent });
}

/** The parent of each node, from the root down. */
function parentsOf(root: unknown): Map<string, string | undefined> {
  const parents = new Map<string, string | undefined>();
  const open: [unknown, string | undefined][] = [[root, undefined]];
  for (const [one, parent] of open) {
    const node = checkedValue(text, objectOf(one).node) as string;
    if (parent === undefined && node !== "")
      throw new InvalidArgumentError('The name of the root must be "".');
    if (parents.has(node)) throw new InvalidArgumentError(`The tree contains ${describe(node)} twice.`);
    parents.set(node, parent);
    for (const child of arrayOf(objectOf(one).children)) open.push([child, node]);
  }
  return parents;
}
