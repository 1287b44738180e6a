import type { Value } from "../amqp/table.ts";

// All members must apply an entry in the same way, even if they run different releases or replay old entries. So each change in
// the broker's behavior needs a new version of these rules, which takes effect with a log entry.

/**
 * The latest version of the rules. In version 0, messages that are requeued because their channel was closed are never
 * dead-lettered; a full queue drops the messages that it rejects, even with `reject-publish-dlx`; counts in headers have the
 * shortest integer type; and there are no `x-last-death-*` headers. Version 2 adds delayed exchanges, and
 * dead-letters expired messages that are not at the head of their queue. Version 3 adds replicated users, virtual hosts,
 * permissions and policies, streams, and consistent-hash exchanges. Version 4 keeps transient queues and exchanges when one of
 * several nodes ends. Version 5 checks each message's expiry before its delivery, validates a transaction as a whole, shares a
 * channel's prefetch count among its queues, and looks for a cycle only among the deaths since a message was published.
 * Version 6 counts downtime towards a message's TTL, tells dots from slashes in MQTT topics, keeps a transaction's
 * acknowledgements through `basic.recover`, refuses a stream's consumer arguments on other queues, and pauses an AMQP 1.0
 * consumer whose prefetch count is 0.
 */
export const latestRules = 6;

/** The rules that every node knows. A node activates them before it writes any other entry, even if other nodes are down. */
export const rulesFloor = 6;

/** A count in a header. RabbitMQ uses 64 bits. */
export function countValue(rules: number, count: number): Value {
  return rules === 0 ? count : BigInt(count);
}
