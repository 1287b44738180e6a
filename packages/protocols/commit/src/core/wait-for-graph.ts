/** The hash of a session, a database, or a group such as the holders of a pool. Only the hashes of groups are odd. */
export type Resource = number;

/** `held` stays taken until `awaited` is free. `rank` is the start of the waiting transaction, or 0 for a group. */
export type Edge = readonly [held: Resource, awaited: Resource, rank: number];

/** Returns `start` and all that it leads to. */
function reachable<Item>(start: Iterable<Item>, next: (item: Item) => Iterable<Item>): Set<Item> {
  const found = new Set(start);
  for (const item of found) for (const other of next(item)) found.add(other);
  return found;
}

/** Returns the direct and indirect blockers that do not wait themselves. */
export function rootsOf<Item>(waiting: Item, blockersOf: (item: Item) => readonly Item[]): Item[] {
  return [...reachable(blockersOf(waiting), blockersOf)].filter((item) => blockersOf(item).length === 0);
}

/** Removes the waits that end by themselves. A wait for a group is not stuck while any of its members can go on. */
export function stuckEdges(edges: readonly Edge[]): readonly Edge[] {
  const waiting = new Set(edges.map(([held]) => held));
  for (const [held, awaited] of edges) if (held % 2 === 1 && !waiting.has(awaited)) waiting.delete(held);
  const left = edges.filter(([held, awaited]) => waiting.has(held) && waiting.has(awaited));
  return left.length === edges.length ? edges : stuckEdges(left);
}

/** Returns whether the edge is the youngest of a cycle. All coordinators thus choose the same victim. */
export function closesCycle([held, awaited, rank]: Edge, edges: readonly Edge[]): boolean {
  const older = edges.filter((other) => (other[2] - rank || other[0] - held) < 0);
  const from = Map.groupBy(older, (other) => other[0]);
  return reachable([awaited], (resource) => from.get(resource)?.map((other) => other[1]) ?? []).has(held);
}
