import { checkBoolean, describe } from "../../arguments.ts";
import { getOrCreate } from "../../collections.ts";
import { checkedValue } from "../../diff/fingerprint.ts";
import { hunksBetween } from "../../diff/hunks.ts";
import { InvalidArgumentError } from "../../errors.ts";
import { text } from "../../kernel/codec.ts";
import type { MoveLog } from "../../tree/move-log.ts";
import type { TreeView } from "../leaves/tree.ts";
import type { Target } from "../writing.ts";
import type { Write } from "./assignment.ts";
import { arrayOf, objectOf } from "./plan.ts";

export function planTree({ writing, entry, value }: Target): Write<TreeView> {
  const [before, after] = [parentsOf(writing.contents.value(entry)), parentsOf(value)];
  const { ordered } = objectOf(value);
  checkBoolean("ordered", ordered);
  // Older replicas refuse positions, so an unsorted array alone must not introduce them.
  const keepsOrder = ordered === true || (entry.store as MoveLog | undefined)?.places.hasPositions() === true;
  const nodes = [...before.keys()];
  const isUnchanged =
    before.size === after.size &&
    [...after].every(
      ([node, parent], at) => before.get(node) === parent && (!keepsOrder || nodes[at] === node),
    );
  if (isUnchanged) return undefined;
  const families = new Map<string, string[]>();
  for (const [node, parent] of after)
    if (parent !== undefined) getOrCreate(families, parent, () => []).push(node);
  return (tree) => {
    // Parents are placed before their children, so no move creates a cycle.
    for (const [parent, children] of families)
      if (keepsOrder) arrange(tree, parent, children);
      else for (const node of children) if (tree.parentOf(node) !== parent) tree.move(node, parent);
    // A node that was removed earlier returns with its former children, so these are looked up after the moves.
    for (const node of after.keys())
      for (const child of tree.children(node)) if (!after.has(child)) tree.remove(child);
  };
}

/** Moves only the children that are missing or out of order, so concurrent moves of the others survive. */
function arrange(tree: TreeView, parent: string, children: readonly string[]): void {
  for (const [, , start, end] of hunksBetween(tree.children(parent), children))
    for (let at = start; at < end; at++)
      tree.move(children[at]!, parent, at === 0 ? "first" : { after: children[at - 1]! });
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
