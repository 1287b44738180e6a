import { deleteOldest } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { getOrCreate } from "./maps.ts";
import { originOf, type Site, siteKey, siteOf, type TransactionId } from "./transaction-id.ts";

// A failover can bring back a branch whose commit was confirmed long ago. So a log keeps its latest commits, and notes how far it
// has forgotten the others. Each participant has its own list, so that nothing is forgotten about one that is down.
//
// The decision machine runs these functions. So field names are a stored format, and other limits need a new command version.

export interface CommitList {
  readonly ids: Set<TransactionId>;
  /** For each coordinator, the latest start and the highest serial number among its forgotten commits. */
  readonly forgotten: Map<NodeId, { readonly startedAt: number; readonly serial: number }>;
}

export interface RecentCommits {
  /** By `siteKey`. */
  readonly lists: Map<string, CommitList>;
  /** The sum of the lists' lengths. */
  size: number;
}

/** The `node` of a shared participant that asks, because it may have prepared through any node. */
export const anyNode = "";

const listMax = 16_384;
const sizeMax = 4 * listMax;

export const noCommits = (): RecentCommits => ({ lists: new Map(), size: 0 });

export function listOf({ lists }: RecentCommits, site: Site): CommitList {
  return getOrCreate(lists, siteKey(site), () => ({ ids: new Set(), forgotten: new Map() }));
}

/** Makes this the latest commit of each participant. */
export function rememberCommit(
  recent: RecentCommits,
  id: TransactionId,
  participants: readonly Site[],
): void {
  for (const site of participants) {
    const list = listOf(recent, site);
    if (!list.ids.delete(id)) recent.size++;
    list.ids.add(id);
    shorten(recent, list, listMax);
  }
  if (recent.size <= sizeMax) return;
  const longest = [...recent.lists.values()].reduce((most, { ids }) => Math.max(most, ids.size), 0);
  forgetCommits(recent, Math.floor(longest * 0.9));
}

/** Keeps at most `max` commits of each participant. */
export function forgetCommits(recent: RecentCommits, max: number): void {
  for (const list of recent.lists.values()) shorten(recent, list, max);
}

function shorten(recent: RecentCommits, { ids, forgotten }: CommitList, max: number): void {
  for (; ids.size > max; recent.size--) {
    const origin = originOf(deleteOldest(ids)!);
    if (origin === undefined) continue;
    const { startedAt, serial } = forgotten.get(origin.node) ?? origin;
    forgotten.set(origin.node, {
      startedAt: Math.max(startedAt, origin.startedAt),
      serial: Math.max(serial, origin.serial),
    });
  }
}

export function hasCommit({ lists }: RecentCommits, id: TransactionId): boolean {
  for (const { ids } of lists.values()) if (ids.has(id)) return true;
  return false;
}

/**
 * Whether a transaction of this participant may be a forgotten commit. Both its start and its serial number must fit, because a
 * clock can jump, and a new folder begins its numbers again.
 */
export function mayBeForgotten({ lists }: RecentCommits, id: TransactionId, asker: Site): boolean {
  const origin = originOf(id);
  if (origin === undefined) return false;
  const keys =
    asker.node === anyNode
      ? [...lists.keys()].filter((key) => siteOf(key).name === asker.name)
      : [siteKey(asker)];
  return keys.some((key) => {
    const last = lists.get(key)?.forgotten.get(origin.node);
    return last !== undefined && origin.startedAt <= last.startedAt && origin.serial <= last.serial;
  });
}
