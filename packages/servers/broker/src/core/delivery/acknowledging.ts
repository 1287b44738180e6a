import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { deadLetter } from "../dead-letters.ts";
import type { Channel, UnackedMessage } from "../model.ts";
import { requeueMessage } from "../removing.ts";
import type { State } from "../state.ts";
import { markReady } from "./delivering.ts";

/** Removes the message with this delivery tag. With `multiple`, removes all messages up to the tag, or all if the tag is 0. */
export function takeUnacked(
  state: State,
  channel: Channel,
  tag: number,
  multiple: boolean,
): readonly UnackedMessage[] {
  const isAll = multiple && tag === 0;
  const last = channel.unacked.get(tag);
  if (last === undefined && !isAll) throw new AmqpError(406, `unknown delivery tag ${tag}`);
  const taken: UnackedMessage[] = [];
  if (!multiple) {
    channel.unacked.delete(tag);
    taken.push(last!);
  } else
    for (const [at, unacked] of channel.unacked) {
      channel.unacked.delete(at);
      taken.push(unacked);
      if (at === tag) break;
    }
  for (const { consumer } of taken)
    if (consumer !== undefined) {
      consumer.delivered--;
      channel.delivered--;
    }
  // Consumers that had reached their prefetch count may now receive more messages.
  if (channel.prefetchOfAll > 0)
    for (const consumer of channel.consumers.values()) markReady(state, consumer);
  else for (const { consumer } of taken) if (consumer !== undefined) markReady(state, consumer);
  return taken;
}

/** Ends a message that `takeUnacked` has returned. */
export function discard(state: State, { queue, message }: UnackedMessage, isAcknowledged: boolean): void {
  queue.unacked--;
  if (isAcknowledged) queue.totals.acknowledged++;
  else if (!queue.isDeleted) deadLetter(state, queue, message, "rejected");
}

export function acknowledge(state: State, channel: Channel, { tag, multiple }: Arguments<"basic.ack">): void {
  for (const unacked of takeUnacked(state, channel, tag, multiple)) discard(state, unacked, true);
}

export function nack(
  state: State,
  channel: Channel,
  { tag, multiple, requeue }: Arguments<"basic.nack">,
): void {
  for (const unacked of takeUnacked(state, channel, tag, multiple)) {
    if (requeue) requeueMessage(state, unacked, "nacked");
    else discard(state, unacked, false);
  }
}

/** `basic.recover`: requeues the channel's unacknowledged messages, except those that its open transaction has settled. */
export function recover(
  state: State,
  channel: Channel,
  { requeue }: { readonly requeue: boolean },
  [settledUpTo = 0, ...singly]: readonly number[],
): void {
  if (!requeue) throw new AmqpError(540, "requeue=false");
  const settled = new Set(singly);
  const kept = [...channel.unacked].filter(([tag]) => tag <= settledUpTo || settled.has(tag));
  for (const [tag] of kept) channel.unacked.delete(tag);
  const taken = takeUnacked(state, channel, 0, true);
  for (const [tag, unacked] of kept) channel.unacked.set(tag, unacked);
  for (const unacked of taken) requeueMessage(state, unacked, "recovered");
}
