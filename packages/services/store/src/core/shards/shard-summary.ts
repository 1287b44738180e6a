import { contains, type KeyRange } from "../key-range.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { plain, type RevisionChanges, type Version } from "../keyspace/versions.ts";
import type { OwnedRanges } from "./owned-ranges.ts";

/** What every node knows about each shard, even without a replica of the shard. */
export interface ShardSummary {
  readonly revision: number;
  readonly owned: OwnedRanges;
  /** The highest index of any shard that has sent or received keys, as far as this shard knows. */
  readonly reach: number;
  readonly bytes: number;
  /** Counts put and deleted keys from an arbitrary start. Only the difference between two values is meaningful. */
  readonly written: number;
}

/** Changes to some keys. Members send this object to other nodes, so its field names are part of the protocol. */
export interface History {
  readonly done: readonly RevisionChanges[];
  /** The history is complete up to this revision. */
  readonly upTo: number;
  /** The oldest revision that can be read. Set only if the requested changes have been compacted. */
  readonly compacted?: number;
}

/** Prepares a history for another node. Each change includes only the version directly before it, not all earlier versions. */
export function sendable(history: History): History {
  const alone = (version: Version): Version => ({
    ...plain(version),
    previous: version.previous && { ...plain(version.previous), previous: null },
  });
  return {
    ...history,
    done: history.done.map((done) => ({ ...done, changes: done.changes.map(alone) })),
  };
}

/** The changes of a revision to these keys. Usually returns the revision's own array, so that watches can share their work. */
export function changesIn(keys: KeyRange, { changes }: RevisionChanges): readonly Version[] {
  const isIn = ({ key }: Version): boolean => contains(keys, key);
  return changes.every(isIn) ? changes : changes.filter(isIn);
}

/** A query reads at most this many revisions at a time, so that other requests do not wait long. */
const revisionsMax = 10_000;

/** The changes to these keys after a revision, from at most `limit` revisions. */
export function historyOf(keyspace: Keyspace, keys: KeyRange, after: number, limit: number): History {
  const compacted = keyspace.readableAfter(after);
  if (compacted !== undefined) return { done: [], upTo: after, compacted };
  const found: RevisionChanges[] = [];
  let upTo = after;
  for (let looked = 0; looked < revisionsMax && found.length < limit; looked++) {
    const done = keyspace.changesAfter(upTo);
    if (!done) return { done: found, upTo: Math.max(upTo, keyspace.revision) };
    upTo = done.revision;
    const changes = done.isQuiet ? [] : changesIn(keys, done);
    if (changes.length > 0) found.push({ revision: done.revision, changes, isQuiet: false });
  }
  return { done: found, upTo };
}
