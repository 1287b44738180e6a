import type { ReadOptions } from "@coterie/log-engine";
import type { ErrorInfo } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { OutputStream, StreamEvent } from "@coterie/service-kit/internal";
import type { AttemptOutcome, LifeState } from "../../core/history/life.ts";

/** One delivery of a message. A time is undefined if the group did not keep the message's history then. */
export interface Attempt {
  /** The number of the delivery, starting at 1. */
  readonly attempt: number;
  /** The id of the node or client that held the message. */
  readonly worker: string;
  readonly startedAt: Date | undefined;
  readonly endedAt: Date | undefined;
  readonly outcome: AttemptOutcome;
  readonly reason: string | undefined;
  /** The error, with its stack and causes. */
  readonly cause?: ErrorInfo;
}

/** A message that is queued or has ended. */
export interface MessageLife<Body = unknown, Result = unknown> {
  readonly id: number;
  /** The option `id` of the put. */
  readonly customId?: string;
  /** For a dead letter: the queue in which it has failed. */
  readonly queue: string;
  readonly state: LifeState;
  readonly body: Body;
  readonly tags: readonly string[];
  readonly key: string | undefined;
  readonly priority: number;
  /** The id of the message that waits for this message, or did so. */
  readonly parent: number | undefined;
  /** For a queued message with children: how many it still waits for. */
  readonly childrenLeft?: number;
  /** For a delayed message: the remaining delay. */
  readonly dueInMs?: number;
  readonly putAt: Date | undefined;
  readonly endedAt: Date | undefined;
  /** How often the message was delivered. */
  readonly attempt: number;
  /** The latest 20 attempts, oldest first. */
  readonly attempts: readonly Attempt[];
  /** The latest progress that any attempt has reported. */
  readonly progress: unknown;
  readonly result: Result | undefined;
  /** Why the message was rejected last, or has ended. For a message that is done: why its result was not kept. */
  readonly reason: string | undefined;
  /** The error of the latest failure, unless the message is done. */
  readonly cause?: ErrorInfo;
}

/** A message must match all given filters. */
export interface SearchOptions extends ReadOptions {
  /** Default: all queues that keep ended messages. With `tags`: all queues. */
  readonly queue?: string | undefined;
  /** One state, or a list of which any may match. Default: all states. */
  readonly state?: LifeState | readonly LifeState[] | undefined;
  /** Finds only messages that are in one of these queues now, even if it keeps no history. Default: no limit. */
  readonly queuedIn?: readonly string[] | undefined;
  /** The message must have all of these tags. Default: none. */
  readonly tags?: readonly string[] | undefined;
  /** Finds only messages that were put at this time or later. Default: no limit. */
  readonly since?: Date | undefined;
  /** Finds only messages that were put before this time. Default: no limit. */
  readonly until?: Date | undefined;
  /** `next` of the previous page. Default: the first page. */
  readonly after?: string | undefined;
  /** The maximum number of messages, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

export interface LivesPage<Body = unknown, Result = unknown> {
  readonly messages: readonly MessageLife<Body, Result>[];
  /** Pass this cursor as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

export interface StreamOptions {
  /** The `cursor` of the last event that the reader has got. Default: the stream is read from its beginning. */
  readonly after?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** What a consumer reports about a message that it holds. */
export interface ReportOptions {
  /** Replaces the message's progress. At most 64 KiB. */
  readonly progress?: unknown;
  /** Are added to the message's stream. At most 10,000 chunks and 1 MiB. */
  readonly chunks?: readonly unknown[] | undefined;
}

/** Looks up messages that are queued, and ended messages that their queues keep. The methods throw `OptionError` and the log's errors. */
export interface History {
  /** Resolves with null if the message is neither queued nor kept. */
  get<Body = unknown, Result = unknown>(
    id: number,
    options?: ReadOptions,
  ): Promise<MessageLife<Body, Result> | null>;
  /** Like `get`, by the option `id` of the put: the unfinished message with that id, or else the one that was put last. */
  find<Body = unknown, Result = unknown>(
    queue: string,
    customId: string,
    options?: ReadOptions,
  ): Promise<MessageLife<Body, Result> | null>;
  /** Like `get`, once the message has ended or has become a dead letter. By default, it waits without a time limit. */
  waitFor<Body = unknown, Result = unknown>(
    id: number,
    wait?: Wait,
  ): Promise<MessageLife<Body, Result> | null>;
  /** Lists messages in pages. The message that was put last comes first. */
  search<Body = unknown, Result = unknown>(options?: SearchOptions): Promise<LivesPage<Body, Result>>;
  /** Yields the events of the message's stream as they come, until the message has ended. Throws `NoMessageError`. */
  read<Chunk = unknown>(id: number, options?: StreamOptions): OutputStream<StreamEvent<Chunk>>;
}
