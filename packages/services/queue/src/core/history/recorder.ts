import { encodePooled, values } from "@coterie/state-machine";
import type { Body } from "../body.ts";
import type { Sorted } from "../collections.ts";
import type { Put, Result } from "../commands.ts";
import { limits } from "../limits.ts";
import { customIdOf, type Message } from "../message.ts";
import type { Queue } from "../queue.ts";
import type { Session } from "../session.ts";
import { Archive, type ArchiveGroup } from "./archive.ts";
import { kinds } from "./blobs.ts";
import type { Extras } from "./blocks.ts";
import {
  type AttemptOutcome,
  type EndState,
  historyLimits,
  homeOf,
  isDeadLetter,
  keepMsOf,
  type Life,
  type MessageNews,
  retentionOf,
  type StoredAttempt,
} from "./life.ts";
import { terms } from "./postings.ts";
import { addChunks, deleteStream, emptyStream, noteJump, restart } from "./streams.ts";

/** What the holder of a message tells about its work. Repeating the command has no effect. */
export interface Report {
  readonly type: "report";
  readonly version: 7;
  readonly session: number;
  readonly id: number;
  readonly attempt: number;
  readonly progress?: Uint8Array | undefined;
  /** How many chunks the attempt has reported before. */
  readonly from: number;
  readonly chunks: readonly Uint8Array[];
}

/** The wall-clock time of the history. Snapshots contain these field names. */
export interface HistoryClock {
  /** The time of the latest command; 0: unknown. */
  wall: number;
  /** The wall-clock time minus the log time, at the latest command that had both. */
  leadMs: number;
}

/** The parts of the state that the recorder uses. */
export interface RecordedState extends ArchiveGroup {
  readonly wall: number;
  readonly isVersion7: boolean;
  readonly isVersion10: boolean;
  readonly jumpedTo: number;
  readonly sessions: ReadonlyMap<number, Session>;
  readonly messages: Sorted<number, Message>;
  change(before: Message, after: Message): void;
}

/** A time that is earlier by more than this shows that a clock was corrected. Smaller steps back are ignored. */
const correctionMs = 60_000;
const attemptLists = values<readonly StoredAttempt[]>();

/**
 * Records the lives of messages, from the `upgrade` to version 7 on. Only the tags of queued messages count towards the
 * quota. Apart from that and the index of former ids, no result of a command and no delivery depends on the history.
 */
export class Recorder {
  readonly archive: Archive;
  /** Later messages have later times, so that a search can find a time among the ids. */
  readonly clock: HistoryClock = { wall: 0, leadMs: 0 };
  /** The messages that have left a queue during the current command, or whose streams have grown. */
  readonly changed: number[] = [];
  /** The progress and the outcomes of the current command. No command may depend on them. */
  readonly news: MessageNews[] = [];
  readonly #state: RecordedState;

  constructor(state: RecordedState) {
    this.#state = state;
    this.archive = new Archive(state);
  }

  /** Must be called at the start of each command. */
  onCommand(): void {
    const { time, wall, isVersion7 } = this.#state;
    const { clock } = this;
    if (this.changed.length > 0) this.changed.length = 0;
    if (this.news.length > 0) this.news.length = 0;
    if (!isVersion7 || (wall === 0 && clock.wall === 0)) return;
    if (wall !== 0) clock.leadMs = wall - time;
    const now = time + clock.leadMs;
    if (now > clock.wall || now < clock.wall - correctionMs) clock.wall = now;
  }

  /** The fields of a new message. Also applies the put's wish that the queue keeps its messages. */
  onPut(
    queue: Queue,
    put: Put,
    putAt: number,
    replaced: Message | undefined,
  ): Pick<Message, "life" | "putAt"> {
    if (!this.#state.isVersion7) return { life: null, putAt };
    if (put.keep && queue.settings.keepMs === undefined)
      queue.settings = { ...queue.settings, keepMs: historyLimits.keepMs };
    const life = withOptions(replaced?.life ?? null, put);
    const { awaitedBy } = put;
    return {
      life: awaitedBy !== undefined && this.#state.isVersion10 ? { ...life, awaitedBy } : life,
      putAt: replaced?.putAt ?? (putAt && this.clock.wall),
    };
  }

  /** Must be called whenever the record of a message is replaced. */
  onChange(before: Message | undefined, after: Message | undefined): void {
    if (before !== undefined && before.queue !== after?.queue) this.changed.push(before.id);
    const { postings } = this.archive;
    if (before?.formerId) for (const term of formerIdTermsOf(before)) postings.delete(term, before.id, 0);
    if (after?.formerId) for (const term of formerIdTermsOf(after)) postings.add(term, after.id, 0);
    if (before?.life?.tags === after?.life?.tags) return;
    for (const tag of before?.life?.tags ?? []) postings.delete(terms.tag(tag), before!.id, 0);
    for (const tag of after?.life?.tags ?? []) postings.add(terms.tag(tag), after!.id, 0);
  }

  /** The life of a message that is being delivered. The consumer sends its result only if there is one. */
  onDelivery(message: Message, { settings }: Queue): Life | null {
    const { life } = message;
    if (!this.#state.isVersion7 || isDeadLetter(message)) return life;
    const startedAt = this.clock.wall;
    // A caller may wait for the result, even if the queue has `keepMs: 0`.
    const mayBeAwaited = this.#state.isVersion10 && settings.keepMs === 0;
    if (life === null) return keepMsOf(settings) > 0 || mayBeAwaited ? { startedAt } : null;
    if (life.stream === undefined) return { ...life, startedAt };
    this.changed.push(message.id);
    const stream = noteJump(life.stream, this.#state.jumpedTo);
    return { ...life, startedAt, stream: restart(this.archive.blobs, stream, message.attempt + 1) };
  }

  /** Returns the held message with a record of its attempt, which has ended without an acknowledgement. */
  endAttempt(message: Message, outcome: AttemptOutcome, reason = "", error = ""): Message {
    const { life } = message;
    if (life?.startedAt === undefined || isDeadLetter(message)) return message;
    const { blobs } = this.archive;
    const { startedAt, ...rest } = life;
    const attempt: StoredAttempt = {
      attempt: message.attempt,
      worker: this.workerOf(message),
      startedAt,
      endedAt: this.clock.wall,
      outcome: message.isCancelled ? "cancelled" : outcome,
      ...(reason !== "" && { reason: reason.slice(0, limits.reasonLengthMax) }),
      ...(error !== "" && { error }),
    };
    const all = [...attemptsIn(blobs.delete(life.attempts)), attempt].slice(-historyLimits.attemptsMax);
    return { ...message, life: { ...rest, attempts: blobs.add(kinds.attempts, encodePooled(all)) } };
  }

  /** Undoes `endAttempt`, for a lost attempt that has succeeded after all. */
  resumeAttempt(message: Message): Message {
    const { blobs } = this.archive;
    const { attempts, ...rest } = message.life ?? {};
    const all = attemptsIn(blobs.contentOf(attempts));
    const last = all.at(-1);
    if (last?.attempt !== message.attempt) return message;
    const earlier = blobs.add(kinds.attempts, encodePooled(all.slice(0, -1)));
    blobs.delete(attempts);
    return {
      ...message,
      life: { ...rest, attempts: earlier, startedAt: last.startedAt, worker: last.worker },
    };
  }

  workerOf({ session, life }: Message): string {
    return this.#state.sessions.get(session)?.client.slice(0, limits.nameLengthMax) ?? life?.worker ?? "";
  }

  /** The life of a message that becomes a dead letter. */
  onDeath({ life, queue }: Message): Life | null {
    const { isVersion7, queues } = this.#state;
    const isKept = life !== null || (isVersion7 && keepMsOf(queues.get(queue)!.settings) > 0);
    return isKept ? { ...life, failedAt: this.clock.wall } : null;
  }

  /** Returns `[1]` if the session still holds the message. */
  report({ session, id, attempt, progress, from, chunks }: Report): Result {
    const message = this.#state.messages.get(id);
    const isHeld = message !== undefined && session !== 0 && message.session === session;
    if (!isHeld || message.attempt !== attempt || isDeadLetter(message)) return { values: [] };
    const { blobs } = this.archive;
    let life: Life = { startedAt: this.clock.wall, ...message.life };
    if (progress !== undefined) {
      this.news.push({ id, queue: message.queue, progress });
      blobs.delete(life.progress);
      life = { ...life, progress: blobs.add(kinds.progress, progress) };
    }
    if (chunks.length > 0) {
      const stream = noteJump(life.stream ?? emptyStream, this.#state.jumpedTo);
      life = { ...life, stream: addChunks(blobs, stream, from, chunks) };
    }
    this.#state.change(message, { ...message, life });
    this.changed.push(id);
    return { values: [1] };
  }

  /** Must be called before a message is deleted. A dead letter stays `failed`, however it leaves. */
  onEnd(message: Message, how: EndState, reason: string, result = "" as Body): void {
    const { isVersion7, queues, time } = this.#state;
    const { life } = message;
    const isDead = isDeadLetter(message);
    const state = isDead ? "failed" : how;
    // A consumer that did not know of the history has not sent its result.
    if (!isVersion7 || (state === "done" && life === null)) return;
    this.#announce(message, state, reason, result);
    // The message has failed in another cluster, or before its queue kept a history.
    if (isDead && life === null) return;
    const queue = queues.get(homeOf(message));
    const queueMs = queue ? keepMsOf(queue.settings) : 0;
    const leastMs = life?.stream ? historyLimits.streamKeepMs : 0;
    const keepMs = (life?.keepMs ?? queueMs) < leastMs ? leastMs : life?.keepMs;
    const extras = this.#takeExtras(message, state, isDead ? message.death!.reason : reason);
    if (queue === undefined || (keepMs ?? queueMs) === 0)
      return deleteStream(this.archive.blobs, life?.stream);
    const isDone = state === "done";
    const customId = this.#state.isVersion10 && customIdOf(message);
    this.archive.add(homeOf(message), queue.settings, {
      id: message.id,
      state,
      attempt: isDead ? message.death!.attempts : message.attempt,
      time,
      keepMs: keepMs ?? -1,
      putAt: message.putAt,
      startedAt: isDone ? (life!.startedAt ?? 0) : 0,
      endedAt: (isDead && life?.failedAt) || this.clock.wall,
      body: message.body,
      result: isDone ? result : ("" as Body),
      worker: isDone ? this.workerOf(message) : "",
      key: message.key,
      extras: customId ? { ...extras, customId } : extras,
    });
  }

  /** Tells the callers that wait now. If the history may drop an awaited outcome too early, keeps a copy of it. */
  #announce(message: Message, state: EndState, reason: string, result: Body): void {
    const { id, life } = message;
    const death = isDeadLetter(message) ? message.death : null;
    const outcome = {
      state,
      attempt: death?.attempts ?? message.attempt,
      result: state === "done" ? result : ("" as Body),
      reason: death?.reason ?? reason,
      error: state === "done" ? "" : message.error,
      hasChildren: message.children !== null,
    };
    const queue = homeOf(message);
    const { keepMs: queueMs, keepMax } = retentionOf(this.#state.queues.get(queue)?.settings ?? {});
    const keepMs = life?.keepMs ?? queueMs;
    const isShown = keepMs > 0 && keepMax > 0;
    this.news.push(isShown ? { id, queue, outcome } : { id, queue, outcome, onlyFor: life?.awaitedBy ?? "" });
    const isBrief = keepMs < historyLimits.outcomeKeepMs || keepMax < historyLimits.keepMax;
    if (isBrief && life?.awaitedBy !== undefined)
      this.archive.addOutcome(
        id,
        queue,
        life.awaitedBy,
        outcome,
        this.archive.blobs.contentOf(life.progress),
      );
  }

  /** Also deletes the message's attempts and progress from the blobs. */
  #takeExtras(
    { life, priority, parent, error, children }: Message,
    state: EndState,
    reason: string,
  ): Extras | undefined {
    const { tags, attempts, progress, stream } = life ?? {};
    const hasError = error !== "" && state !== "done";
    if (!(tags || attempts || progress || stream || priority || parent || reason || hasError))
      return undefined;
    const { blobs } = this.archive;
    const list = attemptsIn(blobs.delete(attempts));
    const latest = blobs.delete(progress);
    return {
      ...(tags && { tags }),
      ...(priority !== 0 && { priority }),
      ...(parent !== 0 && { parent }),
      ...(children && state === "cancelled" && life?.awaitedBy !== undefined && { hasChildren: true }),
      ...(reason !== "" && { reason }),
      ...(hasError && { error }),
      ...(list.length > 0 && { attempts: list }),
      ...(latest && { progress: new Uint8Array(latest) }),
      ...(stream && { stream }),
    };
  }
}

function formerIdTermsOf(message: Message): string[] {
  const [home, id] = [homeOf(message), message.formerId];
  if (!isDeadLetter(message)) return [terms.unfinishedId(home, id)];
  return [terms.endedId(home, id), ...(message.death!.isSuperseded ? [] : [terms.retriableId(home, id)])];
}

/** Gives a life the tags and the `keepMs` of a put. */
function withOptions(life: Life | null, { tags, keepMs }: Put): Life | null {
  if (life === null && tags === undefined && keepMs === undefined) return null;
  const { tags: _, keepMs: __, ...rest } = life ?? {};
  return { ...rest, ...(tags && { tags }), ...(keepMs !== undefined && { keepMs }) };
}

export function attemptsIn(content: Uint8Array | undefined): readonly StoredAttempt[] {
  return content ? attemptLists.decode(content) : [];
}
