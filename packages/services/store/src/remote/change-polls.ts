import { errorText, StoppedError } from "@coterie/node-kit";
import { type Call, logReply } from "@coterie/service-kit/internal/gateway";
import { detached, sizeOf, type Version } from "../core/keyspace/versions.ts";
import { CompactedError } from "../errors.ts";
import { batchBytes } from "../node/request-costs.ts";
import type { ChangeFeed } from "../node/watches/change-feed.ts";
import type { Backend, ClientPosition } from "./backend.ts";
import type { ChangeBatch, Cursor } from "./messages.ts";

/** A poll looks at about this many changes at a time. */
const lookedMax = 2_000;

/**
 * Returns the next changes after a cursor, or a promise of the next attempt. A batch has no changes if the client must only move
 * its cursor past the changes of other keys.
 */
export function pollChanges(backend: Backend, feed: ChangeFeed, cursor: Cursor, call: Call): unknown {
  const { after, skip } = cursor;
  const { position, isMoveDue, next } = backend.follow(cursor);
  const known = { count: position.offset ? 0 : skip };
  const attempt = (): unknown => {
    demandRunning(feed);
    try {
      const { batch, isAtEnd } = batchAt(position, known);
      const hasMoved = batch.upTo > after && (isMoveDue() || !isAtEnd || skip > 0);
      if (batch.changes.length > 0 || hasMoved) return logReply(backend.log, batch);
      if (!isAtEnd) return Promise.resolve(feed.turn(lookedMax)).then(() => attempt);
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      return logReply<ChangeBatch>(backend.log, { changes: [], upTo: after, compacted: error.compacted });
    }
    return next(call.signal).then(() => attempt);
  };
  return attempt();
}

/** Whatever has stopped this node, the client continues on another one. */
function demandRunning(feed: ChangeFeed): void {
  try {
    feed.check();
  } catch (error) {
    throw new StoppedError(errorText(error));
  }
}

/** `known.count` is the number of next changes that the client already has. */
function batchAt(
  position: ClientPosition["position"],
  known: { count: number },
): { readonly batch: ChangeBatch; readonly isAtEnd: boolean } {
  const changes: Version[] = [];
  let isAtEnd = false;
  for (let [looked, bytes] = [0, 0]; !isAtEnd && looked < lookedMax && bytes < batchBytes;) {
    const upTo = position.revision;
    const step = position.next();
    isAtEnd = step === undefined;
    if (step === undefined) break;
    const skipped = Math.min(known.count, step.changes.length);
    known.count -= skipped;
    for (let i = skipped; i < step.changes.length; i++) {
      // A piece from the disk is small, and the next poll can only begin at its end.
      if (bytes >= batchBytes && !step.isPartial) return { batch: { changes, upTo }, isAtEnd };
      const change = detached(step.changes[i]!);
      changes.push(change);
      bytes += sizeOf(change) + (change.previous ? sizeOf(change.previous) : 0);
    }
    looked += Math.max(1, step.work ?? 0);
  }
  const offset = known.count === 0 && position.offset ? { offset: position.offset } : {};
  return { batch: { changes, upTo: position.revision, ...offset }, isAtEnd };
}
