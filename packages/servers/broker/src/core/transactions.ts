// Since version 5 of the rules, a commit validates all its requests, then publishes, and acknowledges last. So a commit that fails
// keeps the messages that it would have acknowledged.
import { AmqpError } from "../amqp/codes.ts";
import { type Arguments, methodBytes, readMethod } from "../amqp/methods.ts";
import { checkRequest } from "./access/checking.ts";
import { acknowledge, nack } from "./delivery/acknowledging.ts";
import { processChanges } from "./delivery/delivering.ts";
import type { Operation } from "./entries.ts";
import type { Channel } from "./model.ts";
import { contentOf, publish } from "./publishing/publishing.ts";
import type { State } from "./state.ts";

/** Why a commit has failed, and at which method. */
export interface Refusal {
  readonly method: Uint8Array;
  readonly error: AmqpError;
}

/** Applies the publishes and acknowledgements of one transaction. */
export function commit(
  state: State,
  channel: Channel,
  operations: readonly Operation[],
): Refusal | undefined {
  const publishes: (() => boolean)[] = [];
  const settlements: (() => void)[] = [];
  const settle = tagChecker(channel);
  let payload = methodBytes("tx.commit", {});
  try {
    for (const operation of operations) {
      payload = operation.method;
      const method = readMethod(payload);
      const content = contentOf(operation);
      checkRequest(state, channel, method, content.properties);
      if (method.name === "basic.publish") {
        publish(state, channel, method.args, { ...content, body: new Uint8Array() }, true);
        publishes.push(() => publish(state, channel, method.args, content));
        continue;
      }
      const { tag: named, multiple = false, requeue } = method.args as Arguments<"basic.nack">;
      const tag = settle(named, multiple);
      if (tag === undefined) continue;
      const apply = method.name === "basic.ack" ? acknowledge : nack;
      settlements.push(() => apply(state, channel, { tag, multiple, requeue }));
    }
    payload = methodBytes("tx.commit", {});
    let isAccepted = true;
    for (const apply of publishes) {
      if (!apply()) isAccepted = false;
      processChanges(state);
    }
    if (!isAccepted) throw new AmqpError(406, "partial tx completion");
    for (const apply of settlements) {
      apply();
      processChanges(state);
    }
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    return { method: payload, error };
  }
}

/**
 * Returns a function that checks each delivery tag of a transaction. It replaces the tag 0, which means all messages, by the last
 * open tag, or by undefined if there is none. Otherwise that tag would include the messages that the commit itself delivers.
 */
function tagChecker({ unacked, lastTag }: Channel): (tag: number, multiple: boolean) => number | undefined {
  const settled = new Set<number>();
  let settledUpTo = 0;
  const isOpen = (tag: number): boolean => tag > settledUpTo && !settled.has(tag) && unacked.has(tag);
  return (tag, multiple) => {
    if (multiple && tag === 0) {
      const last = settledUpTo < lastTag ? [...unacked.keys()].findLast(isOpen) : undefined;
      settledUpTo = lastTag;
      return last;
    }
    if (!isOpen(tag)) throw new AmqpError(406, `unknown delivery tag ${tag}`);
    if (multiple) settledUpTo = tag;
    else settled.add(tag);
    return tag;
  };
}
