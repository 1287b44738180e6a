import type { Value } from "../amqp/table.ts";

// All members must apply an entry in the same way, even if they run different releases or replay old entries. So each change in
// the broker's behavior needs a new version of these rules, which takes effect with a log entry.

/**
 * The latest version of the rules. In version 0, messages that are requeued because their channel was closed are never
 * dead-lettered; a full queue drops the messages that it rejects, even with `reject-publish-dlx`; counts in headers have the
 * shortest integer type; and there are no `x-last-death-*` headers. Version 2 adds delayed exchanges, and
 * dead-letters expired messages that are not at the head of their queue. Version 3 adds replicated users, virtual hosts,
 * permissions and policies, streams, and consistent-hash exchanges. Version 4 keeps transient queues and exchanges when one of
 * several nodes ends.
 */
export const latestRules = 4;

/** The version that an upgrade activates by itself. A later one would prevent the rollback to versions 0.3.0 and 0.3.1. */
export const automaticRules = 3;

/** The feature flag with which an operator activates the latest version. */
export const latestFlag = "keep_transient";

/** A count in a header. RabbitMQ uses 64 bits. */
export function countValue(rules: number, count: number): Value {
  return rules === 0 ? count : BigInt(count);
}
