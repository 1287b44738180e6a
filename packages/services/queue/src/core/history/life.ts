// What the history knows of a message. Snapshots and files contain these field names, and the order of `endStates`.
import type { Body } from "../body.ts";

export const endStates = ["done", "failed", "cancelled", "expired"] as const;
export type EndState = (typeof endStates)[number];

/** `waiting` includes messages that wait for their key or their children. A dead letter is `failed`. */
export type LifeState = "waiting" | "delayed" | "held" | EndState;
export const lifeStates: readonly LifeState[] = ["waiting", "delayed", "held", ...endStates];

/** `lost`: the process has crashed or lost its lease. `requeued`: it has returned or postponed the message, without a failure. */
export type AttemptOutcome = "running" | "done" | "failed" | "lost" | "requeued" | "cancelled";

/** One delivery. The times are wall-clock times; 0: unknown. */
export interface StoredAttempt {
  readonly attempt: number;
  readonly worker: string;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly outcome: AttemptOutcome;
  readonly reason?: string;
  /** The record of the error. */
  readonly error?: string;
}

/** A part of a stream. */
export type Page = readonly [blob: number, firstEvent: number, bytes: number];

export interface Stream {
  /** For each restore or recovery: the group's `jumpedTo`, and the number of events before it. */
  readonly jumps?: readonly (readonly [jumpedTo: number, length: number])[];
  /** Oldest first. */
  readonly pages: readonly Page[];
  /** The number of events so far, including those that were dropped. */
  readonly length: number;
  /** How many chunks the latest attempt has written. */
  readonly written: number;
}

/** The history of a message that is still queued. The larger parts are blobs, which the history may drop to stay within its size. */
export interface Life {
  readonly tags?: readonly string[];
  /** Replaces the queue's `keepMs`. */
  readonly keepMs?: number;
  /** The wall-clock time of the latest delivery. */
  readonly startedAt?: number;
  /** The worker of a lost attempt that is being acknowledged. */
  readonly worker?: string;
  /** The blob with the attempts that have ended. */
  readonly attempts?: number;
  /** The blob with the latest progress. */
  readonly progress?: number;
  readonly stream?: Stream;
  /** For a dead letter: the wall-clock time of its failure. */
  readonly failedAt?: number;
  /** As in the put. */
  readonly awaitedBy?: string;
}

export interface StoredOutcome {
  readonly state: EndState;
  readonly attempt: number;
  readonly result: Body;
  readonly reason: string;
  readonly error: string;
  readonly hasChildren?: boolean;
}

/** What a caller learns about the message that it awaits. Gateways send it to clients, so fields may only be added. */
export interface MessageNews {
  readonly id: number;
  readonly queue: string;
  readonly progress?: Uint8Array;
  /** Whether the caller may have got this progress before. */
  readonly mayRepeat?: true;
  /** Undefined while the message is queued. Null if it is gone, and its outcome is unknown. */
  readonly outcome?: StoredOutcome | null;
  /** The message's `awaitedBy`, if the history does not show the outcome. */
  readonly onlyFor?: string;
}

/** The limits of the history. All members must have the same. */
export const historyLimits = {
  /** The defaults of a queue that keeps ended messages. */
  keepMs: 604_800_000,
  keepMax: 100_000,
  /** The size of the history, as a fraction of the group's limit. It comes in addition to that limit. */
  share: 0.25,
  /** The attempts of one message. Earlier ones are dropped. */
  attemptsMax: 20,
  progressBytesMax: 65_536,
  /** The chunks of one report. */
  reportBytesMax: 1_048_576,
  reportChunksMax: 10_000,
  /** The stream of one message. Earlier chunks are dropped. */
  streamBytesMax: 2_097_152,
  /** A message with a stream is kept for at least this time, so that readers get its last chunks. */
  streamKeepMs: 60_000,
  /** An awaited outcome is kept for at least this time, for a caller that is cut off. */
  outcomeKeepMs: 300_000,
  /** A block gets no more records beyond these limits. Its age limits how long an outdated record stays on disk. */
  blockRecords: 256,
  blockBytes: 32_768,
  blockMs: 600_000,
  /** A page of a stream gets no more events beyond this size, because a commit writes the whole last page again. */
  pageBytes: 16_384,
} as const;

interface Retention {
  readonly keepMs?: number | undefined;
  readonly keepMax?: number | undefined;
}

interface Placed {
  readonly queue: string;
  readonly death: { readonly queue: string; readonly id?: number } | null;
}

/** How long a queue keeps ended messages, and how many. Either setting turns the history on. */
export function retentionOf({ keepMs, keepMax }: Retention): Record<"keepMs" | "keepMax", number> {
  return { keepMs: keepMsOf({ keepMs, keepMax }), keepMax: keepMax ?? historyLimits.keepMax };
}

export function keepMsOf({ keepMs, keepMax }: Retention): number {
  return keepMs ?? (keepMax === undefined ? 0 : historyLimits.keepMs);
}

/** The size with which tags count, including their entries in the index. */
export function tagBytesOf(tags: readonly string[] | undefined): number {
  return tags?.reduce((sum, tag) => sum + 100 + tag.length, 0) ?? 0;
}

/** Whether the message has failed and waits for a retry by hand. The copies in a `failureQueue` have lives of their own. */
export function isDeadLetter({ death }: Placed): boolean {
  return death !== null && death.id === undefined;
}

/** The queue to which the message's life belongs. */
export function homeOf(message: Placed): string {
  return isDeadLetter(message) ? message.death!.queue : message.queue;
}
