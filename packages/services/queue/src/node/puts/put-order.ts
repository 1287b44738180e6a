// The group adds or refuses each put by itself. So a put could overtake an earlier one that has found no room. That must not happen
// within a key, or among the replacements of an id. A put that may find no room therefore holds back the later ones until it has
// ended. While there is plenty of room, puts do not wait for each other.

import { BusyError, oldestKey } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Put } from "../../core/commands.ts";
import { QueueFullError } from "../../errors.ts";
import type { PutOptions } from "../../options.ts";
import type { Lack } from "./wait-for-room.ts";

export interface OrderedCall {
  /** The queue or subject. */
  readonly name: string;
  readonly messages: readonly (Put & { readonly queue?: string })[];
  readonly usesReserve: boolean;
}

/** Takes what a put learns while it runs. */
export interface Ticket {
  /** A gateway tells the spare room with each result. */
  onResult(result: object): void;
  onLack(lack: Lack): void;
}

export interface PutOrderOptions<Call> {
  readonly timeoutMs: number;
  readonly waitingMax: number;
  timedOut(timeoutMs: number): Error;
  /** Undefined in a client, which knows the spare room only from the results of its puts. */
  spareBytesFor(call: Call): number | undefined;
  /** Must not throw. */
  send(call: Call, options: PutOptions, ticket: Ticket, waitedMs: number): Promise<readonly number[]>;
}

/** The unfinished calls for one queue or subject. */
interface Target {
  calls: number;
  sentBytes: number;
  /** Undefined until a result tells it. */
  spareBytes: number | undefined;
  /** When a call that held back others has last succeeded. */
  succeededAt: number;
}

interface Waiter {
  readonly lines: readonly Line[];
  start(): void;
  fail(error: unknown): void;
}

/** The calls with one key or id. It exists only while a call holds it, or waits in it. */
interface Line {
  readonly name: string;
  holders: number;
  /** The room that a holder has waited for. */
  lack: Lack | undefined;
  readonly waiters: Set<Waiter>;
  /** Those of them that must not wait for room. */
  readonly impatient: Set<Waiter>;
}

export const needsOrder = ({ key, replace }: Put): boolean => Boolean(key || replace);

/** Running work has its own lines, because it never waits behind new work. */
function namesOf({ name, messages, usesReserve }: OrderedCall): string[] {
  const names = new Set<string>();
  for (const { queue = name, key, replace, id } of messages) {
    const start = `${usesReserve} ${queue.length} ${queue}`;
    if (key) names.add(`key ${start}${key}`);
    if (replace) names.add(`id ${start}${id}`);
  }
  return [...names];
}

const fullError = ({ queue, lacks, limit }: Lack): Error => new QueueFullError(queue, lacks, limit);
const lackIn = (lines: readonly Line[]): Lack | undefined => lines.find(({ lack }) => lack)?.lack;
const firstOf = ({ waiters }: Line): Waiter | undefined => oldestKey(waiters);

export class PutOrder<Call extends OrderedCall> {
  readonly #clock: Clock;
  readonly #options: PutOrderOptions<Call>;
  readonly #lines: Map<string, Line> = new Map();
  readonly #targets: Map<string, Target> = new Map();
  readonly #waiters: Set<Waiter> = new Set();
  /** Those of them that have begun to wait before the spare room was known. */
  readonly #unsure: Map<Waiter, Target> = new Map();

  constructor(clock: Clock, options: PutOrderOptions<Call>) {
    this.#clock = clock;
    this.#options = options;
  }

  /** Sends the call at once, unless an earlier one holds it back. */
  async run(call: Call, bytes: number, options: PutOptions): Promise<readonly number[]> {
    const names = namesOf(call);
    const target = this.#targets.get(call.name) ?? {
      calls: 0,
      sentBytes: 0,
      spareBytes: undefined,
      succeededAt: -1,
    };
    if (target.calls++ === 0) this.#targets.set(call.name, target);
    const send = (current: PutOptions, waitedMs: number): Promise<readonly number[]> =>
      this.#send(call, names, target, bytes, (ticket) => this.#options.send(call, current, ticket, waitedMs));
    try {
      const isHeldBack = names.some((name) => this.#lines.has(name));
      return await (isHeldBack ? this.#wait(names, target, options, send) : send(options, 0));
    } finally {
      if (--target.calls === 0) this.#targets.delete(call.name);
    }
  }

  async #send(
    call: Call,
    names: readonly string[],
    target: Target,
    bytes: number,
    send: (ticket: Ticket) => Promise<readonly number[]>,
  ): Promise<readonly number[]> {
    let held: Line[] | undefined;
    const hold = (): Line[] => {
      if (held === undefined) {
        held = this.#linesOf(names);
        for (const line of held) line.holders++;
      }
      return held;
    };
    target.sentBytes += bytes;
    if (target.sentBytes > (this.#options.spareBytesFor(call) ?? target.spareBytes ?? 0)) hold();
    try {
      const numbers = await send({
        onResult({ spareBytes = Number.POSITIVE_INFINITY }: { readonly spareBytes?: number }) {
          target.spareBytes = spareBytes;
        },
        onLack(lack) {
          target.spareBytes = 0;
          for (const line of hold()) {
            line.lack = lack;
            for (const waiter of line.impatient) waiter.fail(fullError(lack));
          }
        },
      });
      if (held) target.succeededAt = this.#clock.now();
      return numbers;
    } finally {
      target.sentBytes -= bytes;
      for (const line of held ?? []) if (--line.holders === 0) line.lack = undefined;
      if (held) this.#advance(held);
    }
  }

  #wait(
    names: readonly string[],
    target: Target,
    options: PutOptions,
    send: (options: PutOptions, waitedMs: number) => Promise<readonly number[]>,
  ): Promise<readonly number[]> {
    const { timeoutMs: usualMs, waitingMax, timedOut } = this.#options;
    const { signal, timeoutMs = usualMs, whenFull } = options;
    signal?.throwIfAborted();
    if (this.#waiters.size >= waitingMax) throw new BusyError(`${waitingMax} calls wait for their turn.`);
    const clock = this.#clock;
    const since = clock.now();
    // The default timeout starts again whenever an earlier call succeeds.
    const isRenewed = (): boolean => options.timeoutMs === undefined && target.succeededAt >= since;
    const deadline = (): number => (isRenewed() ? target.succeededAt : since) + timeoutMs;
    const { promise, resolve, reject } = Promise.withResolvers<readonly number[]>();
    const lines = this.#linesOf(names);
    const leave = (): void => {
      cancel();
      signal?.removeEventListener("abort", onAbort);
      this.#waiters.delete(waiter);
      this.#unsure.delete(waiter);
      for (const { waiters, impatient } of lines) for (const all of [waiters, impatient]) all.delete(waiter);
    };
    const waiter: Waiter = {
      lines,
      start() {
        leave();
        const leftMs = isRenewed() ? undefined : Math.max(0, deadline() - clock.now());
        resolve(send({ ...options, timeoutMs: leftMs }, clock.now() - since));
      },
      fail: (error) => {
        leave();
        reject(error);
        this.#advance(lines);
      },
    };
    const onAbort = (): void => waiter.fail(signal!.reason);
    const onTime = (): void => {
      const lack = lackIn(lines);
      if (deadline() > clock.now()) cancel = clock.wake(deadline(), onTime);
      else waiter.fail(lack ? fullError(lack) : timedOut(timeoutMs));
    };
    let cancel = clock.wake(deadline(), onTime);
    signal?.addEventListener("abort", onAbort);
    this.#waiters.add(waiter);
    if (target.spareBytes === undefined) this.#unsure.set(waiter, target);
    for (const { waiters, impatient } of lines) {
      waiters.add(waiter);
      if (whenFull === "refuse") impatient.add(waiter);
    }
    const lack = lackIn(lines);
    if (lack && whenFull === "refuse") waiter.fail(fullError(lack));
    return promise;
  }

  #linesOf(names: readonly string[]): Line[] {
    return names.map((name) => {
      if (!this.#lines.has(name))
        this.#lines.set(name, {
          name,
          holders: 0,
          lack: undefined,
          waiters: new Set(),
          impatient: new Set(),
        });
      return this.#lines.get(name)!;
    });
  }

  /** Starts the calls that nothing holds back any longer. */
  #advance(lines: readonly Line[]): void {
    const todo = [...lines];
    for (const line of todo) {
      if (line.holders > 0) continue;
      const first = firstOf(line);
      if (first === undefined) this.#lines.delete(line.name);
      else if (first.lines.every((own) => own.holders === 0 && firstOf(own) === first)) {
        first.start();
        for (const own of first.lines) todo.push(own);
      }
    }
  }

  /** Sends the calls that wait only because a client does not know the spare room yet. Another command would overtake them. */
  flush(): void {
    for (const [waiter, { spareBytes }] of this.#unsure) {
      this.#unsure.delete(waiter);
      if (spareBytes !== undefined || waiter.lines.some((line) => line.lack || firstOf(line) !== waiter))
        continue;
      waiter.start();
      this.#advance(waiter.lines);
    }
  }

  /**
   * Rejects the calls behind one that waits for room, and sends the others in their order. A closed producer repeats no refused
   * put, so none of them can be overtaken.
   */
  close(error: () => Error): void {
    // The last one goes first, so that no other one starts.
    for (const waiter of [...this.#waiters].reverse()) if (lackIn(waiter.lines)) waiter.fail(error());
    for (const waiter of this.#waiters) {
      waiter.start();
      this.#advance(waiter.lines);
    }
  }
}
