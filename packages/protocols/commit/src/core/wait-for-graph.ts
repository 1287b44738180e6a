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

/**
 * Returns a function that lists the direct and indirect blockers that do not wait themselves. All its calls together read each
 * wait once. It may omit a blocker behind a cycle within one participant, which breaks that cycle itself.
 */
export function rootFinder<Item, Root>(
  blockersOf: (item: Item) => readonly Item[],
  nameOf: (root: Item) => Root,
): (waiting: Item) => readonly Root[] {
  const blockers = new Map<Item, readonly Item[]>();
  const roots = new Map<Item, readonly Root[]>();
  const rootsBehind = (item: Item): readonly Root[] => {
    const lists = [...new Set(blockers.get(item)!.map((one) => roots.get(one) ?? []))];
    return lists.length === 1 ? lists[0]! : [...new Set(lists.flat())];
  };
  return (waiting) => {
    // A chain of waits can be longer than the call stack.
    for (const stack = [waiting]; stack.length > 0;) {
      const item = stack.pop()!;
      if (!blockers.has(item)) {
        blockers.set(item, blockersOf(item));
        stack.push(item);
        for (const one of blockers.get(item)!) if (!blockers.has(one)) stack.push(one);
      } else if (!roots.has(item))
        roots.set(item, blockers.get(item)!.length === 0 ? [nameOf(item)] : rootsBehind(item));
    }
    return rootsBehind(waiting);
  };
}

/** Removes each edge that no edge continues at this end, until none is left. `isFreed` resources end with any of their edges. */
function trim(edges: readonly Edge[], end: 0 | 1, isFreed: (resource: Resource) => boolean): Edge[] {
  const counts = new Map<Resource, number>();
  const count = (resource: Resource, change: number): number =>
    counts.set(resource, (counts.get(resource) ?? 0) + change).get(resource)!;
  for (const edge of edges) count(edge[1 - end]!, 1);
  const byEnd = Map.groupBy(edges, (edge) => edge[end]);
  const loose = reachable(
    [...byEnd.keys()].filter((resource) => !counts.has(resource)),
    (resource) =>
      (byEnd.get(resource) ?? [])
        .map((edge) => edge[1 - end]!)
        .filter((one) => count(one, -1) === 0 || isFreed(one)),
  );
  return edges.filter(([held, awaited]) => !loose.has(held) && !loose.has(awaited));
}

/**
 * Removes the waits that end by themselves, and those that only queue behind a cycle. A wait for a group is not stuck while any
 * of its members can go on.
 */
export function stuckEdges(edges: readonly Edge[]): readonly Edge[] {
  const lasting = trim(edges, 1, (held) => held % 2 === 1);
  return trim(lasting, 0, () => false);
}

/** Returns whether the edge is the youngest of a cycle. All coordinators thus choose the same victim. */
export function closesCycle([held, awaited, rank]: Edge, edges: readonly Edge[]): boolean {
  const older = edges.filter((other) => (other[2] - rank || other[0] - held) < 0);
  const from = Map.groupBy(older, (other) => other[0]);
  return reachable([awaited], (resource) => from.get(resource)?.map((other) => other[1]) ?? []).has(held);
}
