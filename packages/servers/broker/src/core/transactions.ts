// Since version 5 of the rules, a commit validates all its requests before it applies them in order. It holds the messages that it
// acknowledges until all its publishes are accepted. So a commit that fails requeues them.
import { AmqpError } from "../amqp/codes.ts";
import { type Arguments, methodBytes, readMethod } from "../amqp/methods.ts";
import { checkRequest } from "./access/checking.ts";
import { discard, takeUnacked } from "./delivery/acknowledging.ts";
import { attachedTags } from "./delivery/attached-tags.ts";
import { processChanges } from "./delivery/delivering.ts";
import type { Operation } from "./entries.ts";
import type { Channel, UnackedMessage } from "./model.ts";
import { contentOf, publish } from "./publishing/publishing.ts";
import { requeueMessage } from "./removing.ts";
import type { State } from "./state.ts";

/** Why a commit has failed, and at which method. */
export interface Refusal {
  readonly method: Uint8Array;
  readonly error: AmqpError;
}

const commitBytes = methodBytes("tx.commit", {});

/** Applies the publishes and acknowledgements of one transaction. */
export function commit(
  state: State,
  channel: Channel,
  operations: readonly Operation[],
): Refusal | undefined {
  const steps: (() => void)[] = [];
  const held: { readonly unacked: UnackedMessage; readonly isAcknowledged: boolean }[] = [];
  const { lastTag } = channel;
  const settle = tagChecker(channel);
  let payload = commitBytes;
  let isAccepted = true;
  try {
    for (const operation of operations) {
      payload = operation.method;
      const method = readMethod(payload);
      const content = contentOf(operation);
      checkRequest(state, channel, method, content.properties);
      if (method.name === "basic.publish") {
        publish(state, channel, method.args, { ...content, body: new Uint8Array() }, true);
        steps.push(() => {
          if (!publish(state, channel, method.args, content)) isAccepted = false;
        });
        continue;
      }
      const { tag: named, multiple = false, requeue } = method.args as Arguments<"basic.nack">;
      const tag = settle(named, multiple, attachedTags(operation)[0] ?? lastTag);
      if (tag === undefined) continue;
      steps.push(() => {
        for (const unacked of takeUnacked(state, channel, tag, multiple))
          if (requeue) requeueMessage(state, unacked, "nacked");
          else held.push({ unacked, isAcknowledged: method.name === "basic.ack" });
      });
    }
    payload = commitBytes;
    for (const step of steps) {
      step();
      processChanges(state);
    }
    if (!isAccepted) throw new AmqpError(406, "partial tx completion");
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    for (const { unacked } of held) requeueMessage(state, unacked, "closed");
    excuseDeliveriesAfter(channel, lastTag);
    return { method: payload, error };
  }
  for (const { unacked, isAcknowledged } of held) {
    discard(state, unacked, isAcknowledged);
    processChanges(state);
  }
}

/** Closing the channel counts one failure against each message. A message that the failed commit has just delivered is not to blame. */
function excuseDeliveriesAfter({ unacked }: Channel, lastTag: number): void {
  for (const [tag, one] of unacked)
    if (tag > lastTag)
      unacked.set(tag, { ...one, message: { ...one.message, failures: one.message.failures - 1 } });
}

/**
 * Returns a function that checks each delivery tag of a transaction. It replaces the tag 0, which means all messages, by the last
 * open tag up to `lastSent`, or by undefined if there is none. Otherwise that tag would include messages that were delivered later.
 */
function tagChecker({
  unacked,
}: Channel): (tag: number, multiple: boolean, lastSent: number) => number | undefined {
  const settled = new Set<number>();
  let settledUpTo = 0;
  const isOpen = (tag: number): boolean => tag > settledUpTo && !settled.has(tag) && unacked.has(tag);
  return (tag, multiple, lastSent) => {
    if (multiple && tag === 0) {
      if (settledUpTo >= lastSent) return undefined;
      const last = [...unacked.keys()].findLast((one) => one <= lastSent && isOpen(one));
      settledUpTo = lastSent;
      return last;
    }
    if (!isOpen(tag)) throw new AmqpError(406, `unknown delivery tag ${tag}`);
    if (multiple) settledUpTo = tag;
    else settled.add(tag);
    return tag;
  };
}
