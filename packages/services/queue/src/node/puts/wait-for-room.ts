import { Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { reserveOf } from "@coterie/state-machine/internal";
import { bytesMaxOf, hasChosenLimit } from "../../core/capacity/quota.ts";
import { fitsOwnReserve, fitsQueueReserve, fitsSharedReserve } from "../../core/capacity/reserve.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import type { Queue } from "../../core/queue.ts";
import type { State } from "../../core/state.ts";
import { QueueFullError } from "../../errors.ts";

/** The room that a put needs. */
export interface Lack {
  /** What is full: the queue, the group, or the queue's dead-letter queue. */
  readonly lacks: "queue" | "group" | "dead-letters";
  readonly queue: string;
  readonly limit: number;
  readonly bytes: number;
  /** Whether the put comes from running work. */
  readonly usesReserve?: boolean | undefined;
}

/** A dead-letter queue inherits `bytesMax`. A small queue must not stop because of a few dead letters. */
const deadLettersShare = 1 / 4;

/** Other processes may use this much room, or half of a small limit, before this node learns of it. */
const marginBytes = 16_777_216;
const spareOf = (limit: number, bytes: number): number => limit - Math.min(limit / 2, marginBytes) - bytes;

function deadLettersLimitOf({ bytesMax }: State, dead: Queue | undefined): number {
  const chosen = dead && hasChosenLimit(dead.settings) ? dead.settings.bytesMax : 0;
  return Math.max(Math.ceil(bytesMax * deadLettersShare), chosen);
}

/** The size of the fullest queue, as a fraction of the size at which puts begin to wait. */
export function fullestRatio(state: State): number {
  const { queues } = state;
  const deadLetters = new Set(Array.from(queues.values(), ({ settings }) => settings.deadLetters));
  let ratio = 0;
  for (const queue of queues.values()) {
    const limit = deadLetters.has(queue.name) ? deadLettersLimitOf(state, queue) : bytesMaxOf(state, queue);
    ratio = Math.max(ratio, queue.bytes / limit);
  }
  return ratio;
}

/** Lets puts wait for room, first come, first served. Running work never waits behind new work. */
export class Room {
  readonly #machine: QueuesMachine;
  readonly #callers: Waiting<void>;
  /** The waiting puts by their numbers, for each thing that is full. */
  readonly #lines: Map<string, Map<number, Lack>> = new Map();
  #last = 0;
  #closed: (() => Error) | undefined;

  constructor(machine: QueuesMachine, clock: Clock) {
    this.#machine = machine;
    this.#callers = new Waiting(clock);
  }

  /**
   * The group never refuses a dead letter, because that would lose it. So a queue takes no more messages while its dead-letter
   * queue is full. Otherwise, the dead letters of one queue would take the room of all queues.
   */
  lackForDeadLetters(queues: Iterable<string>, usesReserve = false): Lack | undefined {
    for (const queue of queues) {
      const { bytes, limit } = this.#deadLettersOf(queue, usesReserve);
      if (bytes >= limit) return { lacks: "dead-letters", queue, limit, bytes: 1 };
    }
    return undefined;
  }

  /** How many bytes these queues can take without coming close to a limit. */
  spareBytes(names: Iterable<string>): number {
    const { state } = this.#machine;
    let spare = spareOf(state.bytesMax, state.usedBytes);
    for (const name of names) {
      const queue = state.queues.get(name);
      const dead = this.#deadLettersOf(name);
      if (spareOf(dead.limit, dead.bytes) <= 0) return 0;
      if (queue) spare = Math.min(spare, spareOf(bytesMaxOf(state, queue), queue.bytes));
    }
    return Math.max(0, Math.floor(spare));
  }

  /** Throws `QueueFullError` if the queue's dead-letter queue is full. */
  demandForDeadLetters(queue: string): void {
    const lack = this.lackForDeadLetters([queue]);
    if (lack !== undefined) throw new QueueFullError(queue, lack.lacks, lack.limit);
  }

  #deadLettersOf(queue: string, usesReserve = false): { readonly bytes: number; readonly limit: number } {
    const { state } = this.#machine;
    const { queues, bytesMax, reserveStart = bytesMax } = state;
    const dead = queues.get(queues.get(queue)?.settings.deadLetters ?? "");
    return {
      bytes: dead?.bytes ?? 0,
      limit: deadLettersLimitOf(state, dead) + (usesReserve ? reserveOf(reserveStart) : 0),
    };
  }

  #freeBytes({ lacks, queue: name, usesReserve }: Lack): number {
    const { state } = this.#machine;
    if (lacks === "group") return state.bytesMax - state.usedBytes;
    if (lacks === "dead-letters") {
      const { bytes, limit } = this.#deadLettersOf(name, usesReserve);
      return limit - bytes;
    }
    const queue = state.queues.get(name);
    return queue === undefined ? Number.POSITIVE_INFINITY : bytesMaxOf(state, queue) - queue.bytes;
  }

  /** Whether the reserve has room for a put, and for the puts before it in its line. `bytes` is their sum. */
  #fitsReserve(lack: Lack, bytes: number): boolean {
    const { state } = this.#machine;
    const queue = state.queues.get(lack.queue);
    if (!lack.usesReserve || lack.lacks === "dead-letters") return false;
    if (lack.lacks === "queue") return queue !== undefined && fitsQueueReserve(state, queue, bytes);
    return fitsSharedReserve(state, bytes) || (queue !== undefined && fitsOwnReserve(state, queue, bytes));
  }

  /** Resolves when there may be room. Throws `QueueFullError` after the timeout. */
  async wait(lack: Lack, wait: Wait & { readonly timeoutMs: number }): Promise<void> {
    if (this.#closed) throw this.#closed();
    const number = ++this.#last;
    const { lacks, queue, usesReserve = false } = lack;
    const name = lacks === "group" && !usesReserve ? "" : `${usesReserve} ${lacks} ${queue}`;
    const line = this.#lines.get(name) ?? new Map<number, Lack>();
    this.#lines.set(name, line.set(number, lack));
    const timedOut = (): Error => new QueueFullError(lack.queue, lack.lacks, lack.limit);
    try {
      const room = this.#callers.wait(number, wait, wait.timeoutMs, { timedOut });
      // There may already be room again.
      this.onChange();
      await room;
    } finally {
      // The next put may need less room.
      if (line.delete(number)) this.onChange();
    }
  }

  /** Must be called whenever the state has changed. */
  onChange(): void {
    for (const [name, line] of this.#lines) {
      let bytes = 0;
      for (const [number, lack] of line) {
        bytes += lack.bytes;
        if (bytes > this.#freeBytes(lack) && !this.#fitsReserve(lack, bytes)) break;
        line.delete(number);
        this.#callers.answer(number, undefined);
      }
      if (line.size === 0) this.#lines.delete(name);
    }
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.#callers.refuseAll(error);
  }
}
