import { bytesMaxOf } from "../capacity/quota.ts";
import type { Steps } from "../collections.ts";
import type { CommandOf, Passed, Result } from "../commands.ts";
import { limits } from "../limits.ts";
import type { Message } from "../message.ts";
import type { Queue } from "../queue.ts";
import type { State } from "../state.ts";
import { add, openQueue } from "./puts.ts";

/**
 * Receives messages from a queue of another cluster, in the order of their numbers. Messages up to the highest number received
 * so far are duplicates, so the state needs only one number per queue. Returns the new highest number.
 */
export function receive(
  state: State,
  { queue: name, defaults, origin, messages, at }: CommandOf<"receive">,
): Result {
  const known = state.received.get(origin);
  if (known === undefined && state.received.size >= limits.originsMax)
    return { refused: "full", what: "origins", limit: limits.originsMax };
  if (!state.queues.has(name)) {
    const opened = openQueue(state, { type: "open-queue", queue: name, settings: {}, defaults });
    if (opened.refused !== undefined) return opened;
  }
  const queue = state.queues.get(name)!;
  let upTo = known ?? 0;
  for (const { number, put, hops, death } of messages) {
    if (number <= upTo) continue;
    const bytes = put.body.length + limits.messageBytes;
    if (queue.bytes + bytes > bytesMaxOf(state, queue) || state.usedBytes + bytes > state.bytesMax) break;
    const message = state.messages.get(add(state, queue, put, at))!;
    if (message.onward !== null || death !== undefined) complete(state, message, { hops: hops + 1, death });
    upTo = number;
  }
  state.received.set(origin, upTo);
  return { values: [upTo] };
}

/** Sets the fields that only forwarded messages have. */
function complete(state: State, message: Message, { hops, death }: Pick<Passed, "hops" | "death">): void {
  const onward = message.onward && { ...message.onward, hops };
  const whole = { ...message, onward, death: death ?? null };
  state.change(message, whole);
  if (onward !== null && hops >= limits.hopsMax)
    // This text is part of the replicated state, so it must not change.
    state.bury(whole, `${hops} clusters have passed it on: their ways go in a circle`);
}

/** Removes messages that the other cluster has received. */
export function* endForwarded(state: State, queue: Queue, upTo: number): Steps<Result> {
  const done = (yield* queue.waitingIds(limits.stepMax)).filter((id) => id <= upTo);
  for (const id of done) {
    state.change(state.messages.get(id), undefined);
    yield;
  }
  queue.totals.acknowledged += done.length;
  return { values: [done.length] };
}
