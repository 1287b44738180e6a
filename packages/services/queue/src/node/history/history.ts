import type { ReadOptions } from "@coterie/log-engine";
import { isDate, TimeoutError } from "@coterie/node-kit";
import { chooseOptions, OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import {
  abortableStream,
  checkTags,
  type OutputStream,
  type StreamEvent,
  type StreamStatus,
} from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";
import { bytesOf } from "../../core/body.ts";
import type { Query } from "../../core/commands.ts";
import { endStates, type LifeState, lifeStates, type StoredAttempt } from "../../core/history/life.ts";
import type { FoundEvents, FoundLife } from "../../core/history/lookup.ts";
import type { HistoryAnswers, HistoryQuery } from "../../core/history/queries.ts";
import { type Search, sizeOf } from "../../core/history/search.ts";
import type { StoredEvent } from "../../core/history/streams.ts";
import { limits } from "../../core/limits.ts";
import { supersededReason } from "../../core/message.ts";
import { NoMessageError } from "../../errors.ts";
import { checkCustomId, checkId, checkName, checkWait, pageTable } from "../../options.ts";
import type { QueueParts } from "../named-queue.ts";
import { capitalized, nounOfStored } from "../nouns.ts";
import { shownReason } from "../retries/lost-attempts.ts";
import { causeOf } from "../retries/stored-error.ts";
import type { Catalog } from "../views.ts";
import type { Attempt, History, LivesPage, MessageLife, SearchOptions, StreamOptions } from "./types.ts";

/**
 * Resolves when the message may have ended, or its stream may have more than `length` events, or the wait is over. A stale read
 * then shows the change.
 */
export type AwaitNews = (id: number, length: number, wait: Wait) => Promise<void>;

const never = Number.POSITIVE_INFINITY;
const codec = values<unknown>();
const searchNames = ["queue", "queuedIn", "state", "tags", "since", "until", "after", "limit"];
const readNames = ["consistency", "maxStalenessMs", "signal", "timeoutMs"];

/** The history, on a node and in a client. */
export class HistoryReader implements History {
  readonly #parts: QueueParts;
  readonly #catalog: Catalog;
  readonly #awaitNews: AwaitNews;

  constructor(parts: QueueParts, catalog: Catalog, awaitNews: AwaitNews) {
    this.#parts = parts;
    this.#catalog = catalog;
    this.#awaitNews = awaitNews;
  }

  #ask<Asked extends HistoryQuery>(query: Asked, read: ReadOptions): Promise<HistoryAnswers[Asked["type"]]> {
    return this.#parts.log.read(query as unknown as Query, read) as Promise<never>;
  }

  /** The state knows the log time only at each command. */
  #isKept(found: { readonly keptUntil: number }): boolean {
    return found.keptUntil > this.#parts.inspector.logTime;
  }

  async get<Body, Result>(id: number, read: ReadOptions = {}): Promise<MessageLife<Body, Result> | null> {
    checkId(id);
    const found = await this.#ask({ type: "life", id }, read);
    return found && this.#isKept(found) ? lifeOf(found, this.#parts) : null;
  }

  async find<Body, Result>(
    name: string,
    customId: string,
    read: ReadOptions = {},
  ): Promise<MessageLife<Body, Result> | null> {
    checkName(name);
    checkCustomId(customId);
    const found = await this.#ask(
      { type: "life-of-id", queue: this.#catalog.nameHere(name), customId },
      read,
    );
    return found && this.#isKept(found) ? lifeOf(found, this.#parts) : null;
  }

  async waitFor<Body, Result>(id: number, wait: Wait = {}): Promise<MessageLife<Body, Result> | null> {
    checkId(id);
    checkWait("waitFor", wait);
    const { signal, timeoutMs = never } = wait;
    if (!(typeof timeoutMs === "number" && timeoutMs >= 0))
      throw new OptionError(`timeoutMs must be a number from 0 on, not ${String(timeoutMs)}.`);
    const { clock } = this.#parts.inbox;
    const deadline = clock.now() + timeoutMs;
    let found = await this.#patiently({ type: "life", id }, { signal }, deadline);
    while (found && !(endStates as readonly LifeState[]).includes(found.state)) {
      if (clock.now() >= deadline)
        throw new TimeoutError(
          `${capitalized(nounOfStored(found.body))} ${id} has not ended within ${timeoutMs} ms. It is ${found.state === "held" ? "running" : found.state}.`,
          {
            mayCommit: false,
          },
        );
      await this.#awaitNews(id, never, { signal, timeoutMs: Math.max(0, deadline - clock.now()) });
      if (clock.now() < deadline)
        found = await this.#patiently({ type: "life", id }, { signal, consistency: "stale" }, deadline);
    }
    return found && this.#isKept(found) ? lifeOf(found, this.#parts) : null;
  }

  /** A caller that waits for a message also waits for a group without a majority, or for a gateway. */
  async #patiently<Asked extends HistoryQuery>(
    query: Asked,
    read: ReadOptions,
    deadline: number,
  ): Promise<HistoryAnswers[Asked["type"]]> {
    const { inbox, timeoutMs } = this.#parts;
    for (;;) {
      read.signal?.throwIfAborted();
      const leftMs = Math.max(0, deadline - inbox.clock.now());
      try {
        return await this.#ask(query, { ...read, timeoutMs: Math.min(timeoutMs, leftMs) });
      } catch (error) {
        if ((error as Error | undefined)?.name !== "TimeoutError" || leftMs <= timeoutMs) throw error;
      }
    }
  }

  async search<Body, Result>(options: SearchOptions = {}): Promise<LivesPage<Body, Result>> {
    refuseUnknown("search", options, [...searchNames, ...readNames]);
    const { queue, queuedIn, state, tags = [], since, until, after, limit, ...read } = options;
    const page = chooseOptions("search", { after, limit }, pageTable);
    if (queue !== undefined) checkName(queue);
    if (queuedIn !== undefined && !(Array.isArray(queuedIn) && queuedIn.length <= limits.queuesMax))
      throw new OptionError(`queuedIn must be a list of at most ${limits.queuesMax} names.`);
    for (const name of queuedIn ?? []) checkName(name);
    checkTags(tags);
    const query: Search = {
      type: "search",
      queue: queue && this.#catalog.nameHere(queue),
      queuedIn: queuedIn?.map((name) => this.#catalog.nameHere(name)),
      states: statesOf(state),
      tags,
      since: timeOf("since", since),
      until: timeOf("until", until),
      below: numberIn(page.after || undefined, "the `next` of an earlier page"),
      limit: page.limit,
    };
    const { clock } = this.#parts.inbox;
    const deadline = clock.now() + (read.timeoutMs ?? this.#parts.timeoutMs);
    const all: FoundLife[] = [];
    for (let [{ below }, bytes] = [query, 0]; ;) {
      const part = await this.#ask({ ...query, below, limit: query.limit - all.length }, read);
      const { messages, next } = part;
      all.push(...messages.filter((found) => this.#isKept(found)));
      for (const found of messages) bytes += sizeOf(found);
      const isFull = all.length === query.limit || bytes >= limits.pageBytes;
      if (next === undefined || isFull || clock.now() >= deadline)
        return { messages: all.map((one) => lifeOf<Body, Result>(one, this.#parts)), next: next?.toString() };
      below = next;
      // Lets the event loop turn.
      await new Promise<void>((resolve) => clock.wake(clock.now() + 1, resolve));
    }
  }

  read<Chunk>(id: number, options: StreamOptions = {}): OutputStream<StreamEvent<Chunk>> {
    checkId(id);
    refuseUnknown("read", options, ["after", "signal"]);
    const after = positionIn(options.after);
    return abortableStream(
      (signal) => this.#events<Chunk>(id, after, signal),
      options.signal,
      this.#parts.inbox.clock,
    );
  }

  async *#events<Chunk>(
    id: number,
    after: Position,
    signal: AbortSignal,
  ): AsyncGenerator<StreamEvent<Chunk>, StreamStatus> {
    let { from, prefix } = after;
    let found = await this.#patiently({ type: "events", id, from }, { signal }, never);
    if (found === null || !this.#isKept(found)) throw new NoMessageError(id);
    if (found.jumps && (from > found.length || prefix !== prefixAt(found, from))) {
      // The reader has chunks that a restore has taken back.
      yield { type: "restart", attempt: 1, cursor: "0" };
      return yield* this.#events(id, { prefix: "", from: 0 }, signal);
    }
    if (from > found.length || (prefix && !found.jumps))
      throw new OptionError(`after is not a cursor of stream ${id}.`);
    while (found !== null) {
      for (const event of found.events) {
        signal.throwIfAborted();
        from = event.next;
        prefix = prefixAt(found, from);
        yield eventOf(event, prefix);
      }
      if (from >= found.length) {
        const read = { signal, consistency: "stale" } as const;
        const status = found.hasEnded && statusOf(await this.#patiently({ type: "life", id }, read, never));
        if (status) return status;
        await this.#awaitNews(id, from, { signal });
      }
      const { length, hasEnded }: { length: number; hasEnded: boolean } = found;
      const isBehind = from < length;
      found = await this.#patiently({ type: "events", id, from }, { signal, consistency: "stale" }, never);
      // The message was deleted with its stream. Without a stream so far, it may simply not have been kept.
      if (found === null && (isBehind || (!hasEnded && length > 0)))
        yield { type: "gap", cursor: prefix + from };
    }
    return "unknown";
  }
}

/** Undefined if the message is queued, for example after a retry by hand. */
function statusOf(found: FoundLife | null): StreamStatus | undefined {
  if (found === null) return "unknown";
  if (found.state === "cancelled" && found.reason === supersededReason) return "superseded";
  const state = endStates.find((one) => one === found.state);
  return state === "done" ? "completed" : state;
}

function statesOf(state: SearchOptions["state"]): readonly LifeState[] | undefined {
  if (state === undefined) return undefined;
  const wanted = [...new Set([state].flat())];
  if (wanted.every((one) => lifeStates.includes(one))) return wanted;
  throw new OptionError(
    `state must be one of ${lifeStates.join(", ")}, or a list of these, not ${String(state)}.`,
  );
}

function timeOf(name: string, date: Date | undefined): number | undefined {
  if (date === undefined || (isDate(date) && Number.isFinite(date.getTime()))) return date?.getTime();
  throw new OptionError(`${name} must be a valid Date, not ${String(date)}.`);
}

/** A place in a stream. The cursors of events from after a restore or a recovery have a prefix. */
interface Position {
  readonly prefix: string;
  readonly from: number;
}

function prefixAt({ jumps }: FoundEvents, from: number): string {
  const jump = jumps?.findLast(([, length]) => length < from);
  return jump ? `${jump[0]}.` : "";
}

function positionIn(cursor: string | undefined): Position {
  const [, prefix = "", rest = cursor] =
    (typeof cursor === "string" && /^(\d{1,15}\.)(\d+)$/.exec(cursor)) || [];
  return { prefix, from: numberIn(rest, "the cursor of an event") ?? 0 };
}

function numberIn(cursor: string | undefined, what: string): number | undefined {
  if (cursor === undefined) return undefined;
  if (typeof cursor === "string" && /^\d{1,15}$/.test(cursor)) return Number(cursor);
  throw new OptionError(`after must be ${what}, not ${String(cursor).slice(0, 100)}.`);
}

const dateOf = (time: number): Date | undefined => (time === 0 ? undefined : new Date(time));

function eventOf<Chunk>({ type, value, next }: StoredEvent, prefix: string): StreamEvent<Chunk> {
  const cursor = prefix + next;
  if (type === "chunk") return { type, value: codec.decode(value) as Chunk, cursor };
  return type === "restart" ? { type, attempt: codec.decode(value) as number, cursor } : { type, cursor };
}

function attemptOf({ startedAt, endedAt, reason, error, ...rest }: StoredAttempt): Attempt {
  const times = { startedAt: dateOf(startedAt), endedAt: dateOf(endedAt) };
  return { ...rest, ...times, reason: reason && shownReason(reason), ...causeOf(error) };
}

function lifeOf<Body, Result>(found: FoundLife, { inspector }: QueueParts): MessageLife<Body, Result> {
  const { id, queue, state, tags = [], priority = 0, attempt, progress, result, reason } = found;
  return {
    id,
    queue,
    state,
    body: codec.decode(bytesOf(found.body)) as Body,
    tags: [...tags],
    key: found.key || undefined,
    priority,
    parent: found.parent || undefined,
    putAt: dateOf(found.putAt),
    endedAt: dateOf(found.endedAt),
    attempt,
    attempts: found.attempts.map(attemptOf),
    progress: progress && codec.decode(progress),
    result: result === "" ? undefined : (codec.decode(bytesOf(result)) as Result),
    reason: reason ? shownReason(reason) : undefined,
    ...(found.dueAt !== undefined && { dueInMs: Math.max(0, Math.round(found.dueAt - inspector.logTime)) }),
    ...(found.childrenLeft !== undefined && { childrenLeft: found.childrenLeft }),
    ...causeOf(found.error),
    ...(found.customId && { customId: found.customId }),
  };
}
