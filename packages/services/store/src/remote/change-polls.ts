import { errorText, StoppedError } from "@coterie/host";
import type { Call } from "@coterie/service-kit/gateway";
import { plain, sizeOf, type Version } from "../core/keyspace.ts";
import { CompactedError } from "../errors.ts";
import type { Position } from "../node/base.ts";
import type { ChangeFeed } from "../node/change-feed.ts";
import { ifAvailable } from "../node/disk/sqlite-file.ts";
import type { Group } from "../node/group.ts";
import { batchBytes, keysPerCall } from "./costs.ts";
import type { ChangeBatch, Cursor } from "./messages.ts";

/** A poll looks at this many revisions at a time. */
const lookedMax = 2_000;

/** Resolves with the next changes after a cursor. It has none if the client must only move its cursor past other changes. */
export async function pollChanges(
  group: Group,
  feed: ChangeFeed,
  { keys, after, skip }: Cursor,
  call: Call,
): Promise<ChangeBatch> {
  let position = group.follow(keys, after);
  for (;;) {
    demandRunning(feed);
    const from = position.revision;
    try {
      const batch = ifAvailable(() => batchAt(position, skip, call));
      if (!batch) position = group.follow(keys, from);
      else if (batch.changes.length > 0 || call.signal.aborted) return batch;
      else if (batch.upTo > after && (after < group.sleeping.round || batch.upTo - from >= lookedMax))
        return batch;
    } catch (error) {
      if (error instanceof CompactedError) return { changes: [], upTo: after, compacted: error.compacted };
      throw error;
    }
    call.signal.throwIfAborted();
    await feed.nextFor(position, [call.signal]);
  }
}

/** Whatever has stopped this node, the client continues on another one. */
function demandRunning(feed: ChangeFeed): void {
  try {
    feed.check();
  } catch (error) {
    throw new StoppedError(errorText(error));
  }
}

function batchAt(position: Position, skip: number, { caller }: Call): ChangeBatch {
  const changes: Version[] = [];
  let upTo = position.revision;
  let bytes = 0;
  for (let looked = 0; looked < lookedMax && bytes < batchBytes; looked++) {
    const step = position.next();
    if (step === undefined) break;
    caller.charge(1 / keysPerCall);
    for (let i = changes.length === 0 ? skip : 0; i < step.changes.length; i++) {
      if (bytes >= batchBytes) return { changes, upTo };
      const change = step.changes[i]!;
      const { previous } = change;
      changes.push({ ...plain(change), previous: previous && { ...plain(previous), previous: null } });
      bytes += sizeOf(change) + (previous ? sizeOf(previous) : 0);
    }
    upTo = step.revision;
  }
  return { changes, upTo };
}
