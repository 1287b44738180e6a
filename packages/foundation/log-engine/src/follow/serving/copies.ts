import { BusyError } from "@coterie/node-kit";
import { withHead } from "@coterie/state-machine";
import type { History } from "../../core/history.ts";
import { FollowedHistory } from "../../gen/follow.ts";
import { SnapshotFailures } from "../../snapshots/failures.ts";
import { copyStream, type FollowChannels, indexBytes, lengthBytes } from "../channels.ts";
import type { Copy } from "../feed.ts";
import type { Serving } from "./serving.ts";

/** Offers copies of the state to followers that begin, or have fallen behind. */
export function serveCopies<Command, Result, Query, Answer>(
  serving: Serving<Command, Result, Query, Answer>,
  copies: FollowChannels["copies"],
): Disposable {
  const { host, feed } = serving;
  const { clock } = host;
  const failures = new SnapshotFailures(host, serving.settings.group);
  let copiesAt = Number.NEGATIVE_INFINITY;
  async function* send(take: () => Promise<Copy | undefined>): AsyncIterable<Uint8Array> {
    try {
      yield* failures.watch(withCopyHead(feed, take, (index) => historyHead(index, serving.history())));
    } catch (error) {
      if (!(error instanceof BusyError))
        copiesAt = clock.now() + (failures.report(error, "it serves no new follower") ?? 0);
      throw error;
    }
  }

  return copies.offer(copyStream, (offset, { from }) => {
    serving.demandMember(from);
    serving.demandState();
    serving.demandAgreedState();
    // The state has changed since, so a new copy cannot continue an interrupted transfer.
    if (offset > 0 || clock.now() < copiesAt) throw changed();
    if (feed.machine.isOnDisk) return send(() => feed.storedCopy());
    const copy = feed.storedCopy();
    // The stream reports the error.
    copy.catch(() => {});
    return send(() => copy);
  });
}

const changed = (): Error => new BusyError("The state has changed. Start the copy again.");

/** Returns the bytes that precede the state in a copy. */
type HeadOf = (index: number) => Uint8Array;

function historyHead(index: number, history: History = {}): Uint8Array {
  const encoded = FollowedHistory.encode(history).finish();
  const head = new Uint8Array(indexBytes + lengthBytes + encoded.length);
  const view = new DataView(head.buffer);
  view.setBigUint64(0, BigInt(index), true);
  view.setUint32(indexBytes, encoded.length, true);
  head.set(encoded, indexBytes + lengthBytes);
  return head;
}

async function* withCopyHead(
  feed: { copied(bytes: number): void },
  take: () => Promise<Copy | undefined>,
  headOf: HeadOf,
): AsyncIterable<Uint8Array> {
  const copy = await take();
  if (copy === undefined) throw changed();
  let bytes = 0;
  for await (const chunk of withHead(headOf(copy.index), copy.chunks)) {
    bytes += chunk.length;
    feed.copied(bytes);
    yield chunk;
  }
}
