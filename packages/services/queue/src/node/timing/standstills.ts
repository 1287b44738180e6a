import { attemptsMaxOf, type Message } from "../../core/message.ts";
import type { Queue } from "../../core/queue.ts";
import { nounOfStored } from "../nouns.ts";
import type { Look } from "./long-waits.ts";
import type { LongWait } from "./timing.ts";

const silentMs = 3_600_000;
/** Most deployments end sooner. */
const declinedMs = 300_000;
const failingMs = 3_600_000;
/** By default, a message fails permanently after this many failures. */
const failuresMin = 5;
/** An attempt that lasts longer has probably passed the cause of the earlier failures. */
const recoveredMs = 300_000;
const workerGoneMs = 600_000;
const firstWorkerMs = 3_600_000;
const messagesMax = 1_000;
/** No message reaches this limit. The queues of workflows use it in place of Infinity. */
const endlessAttempts = 1_000_000;

const isEndless = (message: Message, { settings }: Queue): boolean =>
  attemptsMaxOf(message, settings) >= endlessAttempts;

type Cause = "declined" | "failing";

/** A message whose attempts keep ending in the same way. */
interface Repeating {
  readonly since: number;
  readonly failures: number;
  readonly reason: string;
}

/** Finds the work of one queue that makes no progress, although it is in no waiting line. All times are log times. */
export class Standstills {
  /** When each held message was delivered, or has last reported progress. */
  readonly #activeAt: Map<number, number> = new Map();
  readonly #repeating: Record<Cause, Map<number, Repeating>> = { declined: new Map(), failing: new Map() };
  /** No attempt has been silent for too long before this time. */
  #searchAt = 0;
  #unservedSince: number | undefined;
  #hadWorker = false;

  /** Must be called before the record of a message in this queue is replaced. */
  onChange(queue: Queue, before: Message, after: Message | undefined, time: number): void {
    const { id } = before;
    if (after?.turn) {
      if (before.turn !== after.turn || before.life !== after.life) this.#activeAt.set(id, time);
      [this.#unservedSince, this.#hadWorker] = [undefined, true];
      return;
    }
    this.#activeAt.delete(id);
    if (after?.queue !== before.queue) return void this.#forget(id);
    if (before.turn === 0) return;
    const { failures, reason, error, availableAt } = after;
    const cause = failures > before.failures ? "failing" : error !== before.error ? "declined" : undefined;
    if (cause === undefined) {
      // A handler that postpones its message works as intended.
      if (availableAt > time) this.#forget(id);
      return;
    }
    const same = this.#repeating[cause];
    const isPlanned = cause === "failing" && !isEndless(after, queue);
    if (isPlanned || !same.has(id)) this.#forget(id);
    if (!isPlanned && (same.has(id) || same.size < messagesMax))
      same.set(id, { since: same.get(id)?.since ?? time, failures, reason });
  }

  #forget(id: number): void {
    this.#repeating.declined.delete(id);
    this.#repeating.failing.delete(id);
  }

  /** Whether an attempt has a time limit or reports progress, or a wait for the next attempt is one that the program has planned. */
  isWithinLimits(message: Message, { queue, now, heldSince }: Look): boolean {
    const { id, turn, availableAt, failures } = message;
    if (turn === 0) return !this.#repeating.declined.has(id) && !(failures > 0 && isEndless(message, queue));
    const activeAt = this.#activeAt.get(id) ?? 0;
    return availableAt !== 0 || (activeAt > heldSince(id) && now - activeAt < silentMs);
  }

  /** Must be called every few seconds. */
  find(look: Look): LongWait[] {
    return [
      this.#unserved(look),
      this.#silent(look),
      this.#repeated(look, "declined"),
      this.#repeated(look, "failing"),
    ].filter((wait) => wait !== undefined);
  }

  #unserved({ queue, now }: Look): LongWait | undefined {
    const { name, places, consumers, isPaused, settings, totals } = queue;
    const count = places.delayed.size + places.parent.size;
    const isServed = consumers + places.held.size > 0 || settings.forwards !== undefined;
    this.#hadWorker ||= isServed || totals.acknowledged + totals.refused > 0;
    this.#unservedSince = isServed || isPaused || count === 0 ? undefined : (this.#unservedSince ?? now);
    const waitMs = now - (this.#unservedSince ?? now);
    if (waitMs < (this.#hadWorker ? workerGoneMs : firstWorkerMs)) return undefined;
    // Due messages show the same cause.
    if (places.ready.size > 0) return undefined;
    // The consumers of plain messages may poll, and are then unknown until a message is ready.
    if (nounOfStored((places.delayed.minKey() ?? places.parent.minKey())!.body) !== "job") return undefined;
    return { kind: "no-worker", cause: "not-due", queue: name, count, waitMs, isPlanned: true };
  }

  #repeated({ queue, now, heldSince }: Look, cause: Cause): LongWait | undefined {
    if (queue.isPaused) return undefined;
    const found = [...this.#repeating[cause]].filter(([id, { since, failures }]) => {
      if (this.#activeAt.has(id) && (cause === "declined" || now - heldSince(id) >= recoveredMs))
        return false;
      return cause === "declined"
        ? now - since >= declinedMs
        : now - since >= failingMs && failures >= failuresMin;
    });
    if (found.length === 0) return undefined;
    const [id, { since, reason }] = found[0]!;
    const count = found.length;
    return { kind: "stuck", cause, queue: queue.name, count, waitMs: now - since, blocker: { id }, reason };
  }

  /** An attempt with a time limit ends by itself. */
  #silent({ queue, now, heldSince }: Look): LongWait | undefined {
    if (now < this.#searchAt || queue.settings.forwards !== undefined) return undefined;
    let [count, left, oldest] = [0, messagesMax, { id: 0, at: now }];
    for (const { id, availableAt } of queue.places.held.keys()) {
      const at = availableAt === 0 ? (this.#activeAt.get(id) ?? heldSince(id)) : now;
      if (at < oldest.at) oldest = { id, at };
      if (now - at >= silentMs) count++;
      if (--left === 0) break;
    }
    this.#searchAt = oldest.at + silentMs;
    if (count === 0) return undefined;
    const blocker = { id: oldest.id, runMs: now - heldSince(oldest.id) };
    return { kind: "stuck", cause: "silent", queue: queue.name, count, waitMs: now - oldest.at, blocker };
  }
}
