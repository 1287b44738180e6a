import { shareClass } from "@coterie/options";
import type { Refusal, Result } from "./core/commands.ts";
import { capitalized, type Noun } from "./node/nouns.ts";

/**
 * The queue does not exist, or was removed.
 * - May have happened: no
 * - What to do: Create the queue with `queues.open(name)`.
 */
export class NoQueueError extends Error {
  readonly code = "QUEUE_NONE";
  override readonly name = "NoQueueError";
  readonly mayCommit = false;
  constructor(queue: string) {
    super(`There is no queue ${queue}: open it first, with \`await queues.open(${JSON.stringify(queue)})\`.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NoQueueError, "queue.NoQueueError");
}

/**
 * The message is not queued, and the history does not have it.
 * - May have happened: no
 * - What to do: Check the id. To read messages after their end, raise the queue's `keepMs` or `keepMax`.
 */
export class NoMessageError extends Error {
  readonly code = "QUEUE_NO_MESSAGE";
  override readonly name = "NoMessageError";
  readonly mayCommit = false;
  constructor(id: number) {
    super(`There is no message ${id}. It was never put, or it has ended and is no longer kept.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NoMessageError, "queue.NoMessageError");
}

/**
 * The message was not added because the queue, its dead-letter queue or the replicated group that stores all queues is full.
 * - May have happened: no
 * - What to do: Add consumers, retry or purge dead letters, or raise the queue's `bytesMax` or the cluster's quota, as the
 *   message suggests. Then retry the `put` call.
 */
export class QueueFullError extends Error {
  readonly code = "QUEUE_FULL";
  override readonly name = "QueueFullError";
  readonly mayCommit = false;
  constructor(queue: string, what: "queue" | "group" | "dead-letters", limit: number) {
    const advice =
      what === "queue"
        ? "raise its bytesMax, or add consumers"
        : what === "dead-letters"
          ? "retry or purge them, or raise the bytesMax of their queue. With ttlMs on that queue, later dead letters expire"
          : "the messages and remembered ids of all its queues share this limit. If the disks are almost full, free space on them. Otherwise, add consumers, purge queues, lower rememberMs, or raise the limit (with openCluster, status().quotas says how)";
    const full = {
      queue: `The queue ${queue} is`,
      group: "The group is",
      "dead-letters": `The dead-letter queue of ${queue} is`,
    }[what];
    super(`${full} full: its limit is ${limit} bytes. Nothing was added: ${advice}.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(QueueFullError, "queue.QueueFullError");
}

/**
 * The `id` of a flow was used before, for a single message or for a flow with other children. That flow was not added.
 * - May have happened: check `mayCommit`
 * - What to do: Repeat a flow with the same children, or give the changed flow a new `id`. If `mayCommit` is true, the other
 *   flows of the call have been added.
 */
export class FlowConflictError extends Error {
  readonly code = "QUEUE_FLOW_CONFLICT";
  override readonly name = "FlowConflictError";
  readonly mayCommit: boolean;
  constructor(queue: string, id: string, mayCommit: boolean) {
    const added = mayCommit ? "Only the other flows of this call were added." : "Nothing was added.";
    super(
      `The id ${JSON.stringify(id)} of ${queue} is already used with other children. ${added} Give the changed flow a new id.`,
    );
    this.mayCommit = mayCommit;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(FlowConflictError, "queue.FlowConflictError");
}

/**
 * The file of the queues is damaged. The node does not serve the damaged data, and repairs the file with data from its log or from
 * another member. Calls on the node wait for the repair. Only a backup or a client's read that finds the damage fails.
 * - May have happened: no
 * - What to do: Repeat the call, and check the disk. If the node has no source for a good copy, restore it from a backup.
 */
export class QueueCorruptError extends Error {
  readonly code = "QUEUE_CORRUPT";
  override readonly name = "QueueCorruptError";
  readonly mayCommit = false;
  readonly path: string;
  constructor(path: string, what: string, options?: ErrorOptions) {
    super(`The file ${path} is damaged: ${what}.`, options);
    this.path = path;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(QueueCorruptError, "queue.QueueCorruptError");
}

/**
 * The maximum number of queues, consuming processes or consumers has been reached.
 * - May have happened: no
 * - What to do: Remove unused queues, or close unused consumers.
 */
export class GroupLimitError extends Error {
  readonly code = "QUEUE_GROUP_LIMIT";
  override readonly name = "GroupLimitError";
  readonly mayCommit = false;
  constructor(what: string, limit: number) {
    super(`The group may have at most ${limit} ${what}. Remove or close unused ones.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(GroupLimitError, "queue.GroupLimitError");
}

/**
 * The queue cannot be removed because it still has messages or consumers. If a consumer has arrived during `remove`, waiting
 * messages may have been purged.
 * - May have happened: no
 * - What to do: Close the queue's consumers, drain or purge its messages, and then remove the queue.
 */
export class QueueInUseError extends Error {
  readonly code = "QUEUE_IN_USE";
  override readonly name = "QueueInUseError";
  readonly mayCommit = false;
  constructor(queue: string) {
    super(`The queue ${queue} still has consumers or messages: close the consumers first.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(QueueInUseError, "queue.QueueInUseError");
}

/**
 * The queue forwards its messages to another cluster, so they cannot be consumed in this one.
 * - May have happened: no
 * - What to do: Consume the messages in the cluster that the queue forwards them to.
 */
export class QueueElsewhereError extends Error {
  readonly code = "QUEUE_ELSEWHERE";
  override readonly name = "QueueElsewhereError";
  readonly mayCommit = false;
  constructor(queue: string) {
    super(`The queue ${queue} belongs to another cluster: consume its messages there.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    QueueElsewhereError,
    "queue.QueueElsewhereError",
  );
}

/**
 * This process no longer holds the message, because the process's lease expired, the message was held for too long, or
 * the process was interrupted. The queue redelivers the message. `mayCommit` refers to the acknowledgement, not to your
 * handler's work.
 * - May have happened: check `mayCommit`
 * - What to do: Stop working on the message. Make your handler idempotent, because it may receive the same message again.
 */
export class DeliveryLostError extends Error {
  readonly code = "QUEUE_DELIVERY_LOST";
  override readonly name = "DeliveryLostError";
  /** Whether an earlier acknowledgement may have been applied. */
  readonly mayCommit: boolean;
  constructor(
    queue: string,
    id: number,
    attempt: number,
    mayCommit: boolean,
    isOverdue = false,
    noun: Noun = "message",
  ) {
    const cause = isOverdue
      ? "it exceeded the queue's time limit, holdMsMax, and counts as a failure"
      : `this process did not renew its lease in time, held the ${noun} for too long, or was interrupted`;
    super(
      `Attempt ${attempt} at ${noun} ${id} of ${queue} has ended: ${cause}. The ${noun} may have been redelivered.`,
    );
    this.mayCommit = mayCommit;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(DeliveryLostError, "queue.DeliveryLostError");
}

/**
 * The message was cancelled while this process held it. This error is the reason of the message's `signal`.
 *
 * - May have happened: not applicable
 * - What to do: Stop working on the message. The queue deletes it, however you settle it.
 */
export class DeliveryCancelledError extends Error {
  readonly code = "QUEUE_DELIVERY_CANCELLED";
  override readonly name = "DeliveryCancelledError";
  constructor(queue: string, id: number, noun: Noun = "message") {
    super(`${capitalized(noun)} ${id} of ${queue} was cancelled.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DeliveryCancelledError,
    "queue.DeliveryCancelledError",
  );
}

/** The error for a command on this queue that the group refused. */
export function errorOf(refusal: Refusal, queue: string): Error {
  switch (refusal.refused) {
    case "no-queue":
      return new NoQueueError(refusal.queue);
    case "elsewhere":
      return new QueueElsewhereError(refusal.queue);
    case "in-use":
      return new QueueInUseError(queue);
    case "full": {
      const { what, limit } = refusal;
      return what === "queue" || what === "group"
        ? new QueueFullError(refusal.queue ?? queue, what, limit)
        : new GroupLimitError(what === "sessions" ? "processes that take messages" : what, limit);
    }
    case "session":
      return new Error("The session has ended.");
  }
}

/** Throws if the group refused the command. */
export function valuesOf(result: Result, queue: string): readonly number[] {
  if (result.refused === undefined) return result.values;
  throw errorOf(result, queue);
}

/** Whether a gateway has refused a client's command. It would refuse the command again. */
export function isDenial(error: unknown): boolean {
  return (error as Error | undefined)?.name === "AccessDeniedError";
}

/** Every kind of log has its own code for this error. On a node without a vote, `reason` contains the member's code. */
export function isTooLarge(error: unknown): boolean {
  const { code, reason } = error as { readonly code?: string; readonly reason?: string };
  return String(reason ?? code).endsWith("_COMMAND_TOO_LARGE");
}
