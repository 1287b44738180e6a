import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { readProperties } from "../../amqp/properties.ts";
import { expire } from "../delivery/delivering.ts";
import type { Channel } from "../model.ts";
import { expiryOf } from "../publishing/publishing.ts";
import { enqueue } from "../routing/routing.ts";
import type { State } from "../state.ts";
import { queueOf } from "./declaring.ts";

/** The largest number of messages that one operation moves. The limit keeps the time to apply an entry short. */
export const stepMax = 1_000;

/**
 * Moves up to `stepMax` messages as if they had been published, and returns the number of moved messages. If this number is
 * lower than `stepMax`, no messages are left or the target queue is full.
 */
export function move(
  state: State,
  channel: Channel,
  { queue: name, target: to }: Arguments<"queue.move">,
): number {
  const [queue, target] = [queueOf(channel, name), queueOf(channel, to)];
  if (queue === target)
    throw new AmqpError(406, `the messages of '${name}' cannot be moved to the same queue`);
  if (queue.isStream) throw new AmqpError(406, `the messages of the stream '${name}' cannot be moved`);
  let moved = 0;
  for (let next = queue.first; next !== undefined && moved < stepMax; next = queue.first) {
    const expiryMs = expiryOf(readProperties(next.properties));
    if (!enqueue(state, target, { ...next, ownDeaths: undefined }, { expiryMs, priority: next.priority }))
      break;
    queue.shift();
    moved++;
    // A message gets a new TTL in the target queue, which must not revive an expired one.
    if (state.rules >= 5) expire(state, queue, state.expiryTime);
  }
  state.changedQueues.add(queue);
  return moved;
}
