import { errorText, StoppedError } from "@coterie/host";
import { ifAvailable } from "@coterie/service-kit/disk";
import { type Call, logReply } from "@coterie/service-kit/gateway";
import { plain, sizeOf, type Version } from "../core/keyspace.ts";
import { CompactedError } from "../errors.ts";
import type { Position } from "../node/base.ts";
import type { ChangeFeed } from "../node/change-feed.ts";
import type { Group } from "../node/group.ts";
import { batchBytes } from "./costs.ts";
import type { ChangeBatch, Cursor } from "./messages.ts";

/** A poll looks at this many revisions at a time. */
const lookedMax = 2_000;

/**
 * Returns the next changes after a cursor, or a promise of the next attempt. A batch has no changes if the client must only move
 * its cursor past the changes of other keys.
 */
export function pollChanges(
  group: Group,
  feed: ChangeFeed,
  { keys, after, skip }: Cursor,
  call: Call,
): unknown {
  const attempt = (from: number): unknown => {
    demandRunning(feed);
    let position = group.follow(keys, from);
    try {
      const batch = ifAvailable(() => batchAt(position, skip));
      if (!batch) position = group.follow(keys, from);
      else if (batch.changes.length > 0 || (batch.upTo > after && isFarBehind(batch)))
        return logReply(group, batch);
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      return logReply<ChangeBatch>(group, { changes: [], upTo: after, compacted: error.compacted });
    }
    return feed.nextFor(position, [call.signal]).then(() => () => attempt(position.revision));
  };
  const isFarBehind = ({ upTo }: ChangeBatch): boolean =>
    after < group.sleeping.round || upTo < group.revision;
  return attempt(after);
}

/** Whatever has stopped this node, the client continues on another one. */
function demandRunning(feed: ChangeFeed): void {
  try {
    feed.check();
  } catch (error) {
    throw new StoppedError(errorText(error));
  }
}

function batchAt(position: Position, skip: number): ChangeBatch {
  const changes: Version[] = [];
  let upTo = position.revision;
  let bytes = 0;
  for (let looked = 0; looked < lookedMax && bytes < batchBytes; looked++) {
    const step = position.next();
    if (step === undefined) break;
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
