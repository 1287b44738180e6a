import type { Death, Message } from "./message.ts";
import type { Totals } from "./queue.ts";
import type { Pool } from "./session.ts";
import type { QueueSettings } from "./settings/settings.ts";

/** A message to put. The queue's settings apply to omitted fields. */
export interface Put {
  readonly body: Uint8Array;
  readonly priority?: number;
  readonly key?: string;
  readonly delayMs?: number;
  readonly ttlMs?: number;
  /** Messages with the same id are added only once. */
  readonly id?: string;
  readonly subject?: string;
  /** In version 3: a delayed message takes its place among the messages of its key only when it is due. Since version 10, so does a postponed one. */
  readonly isAside?: true;
  /** `isAside` does not apply to postponements. Ignored before the upgrade to version 11. */
  readonly keepsTurn?: true;
  /** In version 7: the message's own limit for failures. */
  readonly attemptsMax?: number;
  /** In version 7: takes the place of the waiting message with the same `id`, and is added if there is none. */
  readonly replace?: true;
  /** In version 10: the longest delay, counted from the first of the puts that have replaced each other. */
  readonly delayMsMax?: number;
  /** In version 10: the priority among the messages of the key. */
  readonly keyPriority?: number;
  /** In version 7: the texts by which a search finds the message. */
  readonly tags?: readonly string[];
  /** Makes the queue keep ended messages, unless it has a `keepMs`. Ignored before the upgrade to version 7. */
  readonly keep?: true;
  /** Replaces the queue's `keepMs`. Ignored before the upgrade to version 7. */
  readonly keepMs?: number;
  /** The client that waits for the outcome; empty for a node. Ignored before the upgrade to version 10. */
  readonly awaitedBy?: string;
  /** Replaces the queue's `rememberMs`. Ignored before the upgrade to version 10. */
  readonly rememberMs?: number;
  /**
   * With `isAside`: when the message is due. It only orders a key. A date is a whole number. The end of a delay depends on the
   * caller's wall clock, and has a fraction. Ignored before version 13.
   */
  readonly dueOrder?: number;
}

/** A message that is forwarded to another cluster. */
export interface Passed {
  /** The message's number in the sending cluster. */
  readonly number: number;
  readonly put: Put;
  /** How many clusters have forwarded the message. */
  readonly hops: number;
  /** For a dead letter: why the message failed, and in which queue. */
  readonly death?: Death | undefined;
}

/** The messages that a consumer wants. */
export interface Wanted {
  readonly queue: string;
  /** How many messages the consumer may hold. */
  readonly prefetch: number;
  /** How many messages the consumer wants in total: 1, or Infinity. */
  readonly wants: number;
  /** Whether the consumer waits if no message is available now. */
  readonly mayWait: boolean;
  /** In version 10: a limit that the consumer shares with others. A repeated `consume` changes it. */
  readonly pool?: Pool | undefined;
}

/** How a delivery ended. The message's id and the attempt identify the delivery. */
export interface Ending {
  readonly id: number;
  readonly attempt: number;
  readonly how: "acknowledged" | "refused" | "released";
  /** For a rejected message: null uses the queue's back-off, Infinity makes the message a dead letter. */
  readonly retryAfterMs?: number | null;
  /** Why the message was rejected, or why an acknowledgement lacks its result. */
  readonly reason?: string;
  /** For a rejected message: it only waits, without a failure. Before the upgrade to version 7, it counts as a failure. */
  readonly isPostponed?: true;
  /** For a rejected message: the record of the error. */
  readonly error?: string;
  /** For the history, and for the parent of an acknowledged message. Only commands of version 3 add messages that have a parent. */
  readonly result?: Uint8Array;
}

export type Command =
  | {
      readonly type: "open-queue";
      readonly queue: string;
      readonly settings: Partial<QueueSettings>;
      readonly defaults: QueueSettings;
    }
  | { readonly type: "remove-queue"; readonly queue: string }
  /** `at` is the wall-clock time of the node that sends the command. Without `version`, a message does not record its `id` and `isAside`. */
  | {
      readonly type: "put";
      readonly version?: 3 | 7 | 10;
      readonly queue: string;
      readonly messages: readonly Put[];
      readonly at?: number;
    }
  /** Puts a copy into every queue that subscribes to the message's subject. */
  | {
      readonly type: "publish";
      readonly version?: 3 | 7 | 10;
      readonly message: Put & { readonly subject: string };
      readonly at?: number;
    }
  /** Without `version` and before version 10, messages with a key may stay in an index and be delivered again. */
  | { readonly type: "purge"; readonly queue: string; readonly version?: 1 }
  | {
      readonly type: "move";
      readonly queue: string;
      readonly to: string;
      readonly version?: 1;
      /** Ignored before version 10. Begins after this message. The result's second value is the next `afterId`, or 0. */
      readonly afterId?: number;
    }
  /** `supports` is the version of the client's state machine. */
  | {
      readonly type: "open";
      readonly client: string;
      readonly epoch: number;
      readonly leaseMs: number;
      readonly supports?: number;
      readonly at?: number;
    }
  | { readonly type: "renew" | "close"; readonly session: number; readonly supports?: number }
  | ({
      readonly type: "consume";
      readonly session: number;
      readonly consumer: number;
      readonly version?: 10;
    } & Wanted)
  | { readonly type: "cancel"; readonly session: number; readonly consumer: number }
  | {
      readonly type: "settle";
      readonly session: number;
      readonly endings: readonly Ending[];
      readonly tellsLate?: true;
      readonly at?: number;
    }
  /** Messages that another cluster forwards, in the order of their numbers. */
  | {
      readonly type: "receive";
      readonly queue: string;
      readonly defaults: QueueSettings;
      readonly origin: string;
      readonly messages: readonly Passed[];
      readonly at?: number;
    }
  /** The other cluster has all messages up to this number. */
  | { readonly type: "forwarded"; readonly queue: string; readonly upTo: number }
  | { readonly type: "tick" };

export type CommandOf<Type extends Command["type"]> = Extract<Command, { readonly type: Type }>;

export type Refusal =
  | { readonly refused: "session" | "in-use" }
  | { readonly refused: "no-queue" | "elsewhere"; readonly queue: string }
  | {
      readonly refused: "full";
      readonly what: "queue" | "group" | "queues" | "sessions" | "consumers" | "origins";
      readonly limit: number;
      /** Which queue is full, if the command concerns several queues. */
      readonly queue?: string;
    };

/** The meaning of `values` depends on the command: a session id, message ids, or a number of messages. */
export type Result =
  | {
      readonly refused?: undefined;
      readonly values: readonly number[];
      /** Since version 10, for `settle`: the positions of the acknowledgements whose messages were cancelled. */
      readonly cancelled?: readonly number[];
    }
  | Refusal;

export type Query =
  | { readonly type: "queue"; readonly queue: string }
  | { readonly type: "queues" }
  | { readonly type: "find"; readonly id: number }
  | { readonly type: "peek"; readonly queue: string; readonly limit: number };

/** The number of a queue's messages in each state. */
export interface BasicCounts extends Readonly<Totals> {
  /** Messages that can be delivered now. */
  readonly ready: number;
  /** Messages that wait for a delay, for an earlier message with the same key, or for their children. */
  readonly waiting: number;
  /** Messages that consumers hold. */
  readonly held: number;
  readonly consumers: number;
  /** The size of all messages, including 300 bytes of overhead per message. */
  readonly bytes: number;
}

export interface Peeked extends Pick<Message, "id" | "priority" | "key" | "subject" | "attempt" | "death"> {
  readonly body: Uint8Array;
}

/** Where a message is. */
export interface Found {
  /** The queue that contains the message now: for a dead letter, the dead-letter queue. */
  readonly queue: string;
  /** Whether a consumer holds the message. */
  readonly isHeld: boolean;
  /** How often the message was delivered. */
  readonly attempt: number;
  /** For a dead letter: why the message failed, and in which queue. */
  readonly death: Death | null;
}

export type Answer =
  | Found
  | { readonly counts: BasicCounts; readonly settings: QueueSettings }
  | readonly string[]
  | readonly Peeked[]
  | null;
