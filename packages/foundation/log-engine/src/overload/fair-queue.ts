/** A caller's turn ends once its calls have cost this much. */
const turnCost = 8_192;
/** How long a call may wait while its caller is being shed. */
const shortMs = 150;
/** Shedding ends after this time without a refusal. A longer time without a result is a stall. */
const calmMs = 1_000;
/** The share of a time limit that counts as its beginning, or as its end. */
const edgeShare = 0.2;

/** The work for a call of this size. The constant stands for the time that even an empty command takes. */
export const costOfCall = (bytes: number): number => bytes + 256;

export interface QueuedCall {
  /** The same object for all calls of one caller. Calls without it share a line. */
  readonly client?: object | undefined;
  readonly cost: number;
  /** When the call began to wait in this process. */
  readonly since: number;
  readonly deadline: number;
  /** The whole time limit. Infinite if the call must not be refused for it. */
  readonly limitMs: number;
}

class Line<Call> {
  readonly calls: Set<Call> = new Set();
  /** Stays behind `first`. A new iterator would have to skip all deleted calls. */
  rest: Iterator<Call, undefined> | undefined;
  first: Call | undefined;
  youngestDeadline = 0;
  spent = 0;
  /** The longest time limit that the caller has missed; -1 unless it is being shed. */
  missedMs = -1;
  failedAt = 0;
}

/**
 * The policy for overload. Each caller has a line, and the lines take turns. Calls may use all of their time, until one has run out
 * of it while others succeeded. A long line would then make every call late, so that caller's calls may wait only briefly, unless
 * they have a longer time limit. The queue has no timers: its owner ends the calls that time out or are cancelled.
 */
export class FairQueue<Call extends QueuedCall> {
  size = 0;
  completedAt: number = Number.NEGATIVE_INFINITY;
  readonly #refuse: (call: Call, waitedMs: number) => void;
  readonly #lines: WeakMap<object, Line<Call>> = new WeakMap();
  /** The lines that have calls, in the order of their turns. */
  readonly #turns: Set<Line<Call>> = new Set();
  #latencyMs = 0;
  #stall = { from: 0, until: 0 };

  /** `refuse` gets a call that has left the queue. */
  constructor(refuse: (call: Call, waitedMs: number) => void) {
    this.#refuse = refuse;
  }

  *calls(): Generator<Call> {
    for (const line of this.#turns) yield* line.calls;
  }

  /** Whether a new call has already waited for too long on its way here. The owner must then refuse it. */
  sheds(call: Call, now: number): boolean {
    if (!hasWaited(call, now)) return false;
    const line = this.#lineOf(call);
    if (line.calls.size === 0) this.#calmDown(line, now);
    return this.#shed(line, call, now);
  }

  add(call: Call, now: number): void {
    const line = this.#lineOf(call);
    if (line.calls.size === 0) this.#calmDown(line, now);
    line.calls.add(call);
    line.youngestDeadline = call.deadline;
    this.#turns.add(line);
    this.size++;
  }

  /** Returns whether the call was waiting. */
  delete(call: Call): boolean {
    if (this.size === 0) return false;
    const line = this.#lineOf(call);
    if (!line.calls.delete(call)) return false;
    this.size--;
    if (call === line.first) line.first = undefined;
    if (line.calls.size > 0) return true;
    line.rest = undefined;
    line.spent = 0;
    return this.#turns.delete(line);
  }

  /** Returns the call whose turn it is, and refuses those before it. The last call of a line stays, so no turn is lost. */
  next(now: number): Call | undefined {
    while (this.size > 0) {
      const line = this.#turns.values().next().value!;
      line.rest ??= line.calls.values();
      line.first ??= line.rest.next().value!;
      const call = line.first;
      if (line.calls.size === 1 || !hasWaited(call, now)) return call;
      // Its outcome would be unknown. The calls of a single burst are equally late, so they all get their chance.
      const endsAt = now + 1.25 * this.#latencyMs;
      if (call.deadline <= endsAt && line.youngestDeadline > endsAt + edgeShare * call.limitMs)
        this.missed(call, now);
      if (!this.#shed(line, call, now)) return call;
      this.delete(call);
      this.#refuse(call, Math.round(now - call.since));
    }
    return undefined;
  }

  /** Removes the call that `next` has returned, because it starts. */
  take(call: Call, now: number): void {
    const line = this.#lineOf(call);
    this.#calmDown(line, now);
    line.spent += call.cost;
    this.delete(call);
    if (line.spent < turnCost) return;
    line.spent = 0;
    this.#turns.delete(line);
    this.#turns.add(line);
  }

  /** Notes that a call has succeeded, `latencyMs` after its start. */
  completed(latencyMs: number, now: number): void {
    if (now - this.completedAt > calmMs) this.#stall = { from: this.completedAt, until: now };
    // Calls end in batches, whose last call is the fastest. So a peak counts for a while.
    this.#latencyMs = Math.max(latencyMs, this.#latencyMs - (now - this.completedAt) / 2);
    this.completedAt = now;
  }

  /** Notes that a waiting or started call has run out of time. Returns whether load was the cause, and not an outage. */
  missed(call: Call, now: number): boolean {
    const { deadline, limitMs } = call;
    if (limitMs === Number.POSITIVE_INFINITY || deadline - now > edgeShare * limitMs) return false;
    const stalledMs = this.#stall.until - Math.max(this.#stall.from, deadline - limitMs);
    if (Math.max(stalledMs, now - this.completedAt) >= limitMs / 2) return false;
    const line = this.#lineOf(call);
    this.#calmDown(line, now);
    line.missedMs = Math.max(line.missedMs, limitMs);
    this.#shed(line, call, now);
    return true;
  }

  #shed(line: Line<Call>, { limitMs }: Call, now: number): boolean {
    // Equal limits differ a little after they have passed through a service.
    if (limitMs > 1.1 * line.missedMs) return false;
    // Short limits that keep failing must not prolong the shedding of longer ones.
    if (limitMs > line.missedMs / 2) line.failedAt = now;
    return true;
  }

  #calmDown(line: Line<Call>, now: number): void {
    if (now - line.failedAt > calmMs + Math.min(this.#latencyMs, calmMs)) line.missedMs = -1;
  }

  #lineOf({ client = this }: QueuedCall): Line<Call> {
    return this.#lines.get(client) ?? this.#lines.set(client, new Line()).get(client)!;
  }
}

const hasWaited = ({ since, limitMs }: QueuedCall, now: number): boolean =>
  now - since > Math.min(shortMs, edgeShare * limitMs);

/** The message of a refusal. */
export const shedReason = (waitedMs: number): string =>
  `Calls are running out of time behind earlier ones. This one has waited ${Math.round(waitedMs)} ms for its turn, and had no effect.`;
