import type { Random } from "@coterie/node-kit";
import { type Event, type Kind, kinds, type Machine } from "../machine.ts";
import { Digest } from "./digest.ts";
import { EventQueue } from "./queue.ts";

const numberOf: Readonly<Record<Kind, number>> = Object.fromEntries(
  kinds.map((kind, i) => [kind, i + 1]),
) as Record<Kind, number>;

/** The gap between events that must stay in order, so that shuffling simultaneous events cannot swap them. */
export const orderGapMs: number = 1 / 1024;

/** Virtual time: the scheduled events, and a digest of the past ones. */
export class Timeline {
  /** Milliseconds since the world began. */
  now = 0;
  /** How many events have been taken. */
  taken = 0;
  readonly digest: Digest = new Digest();
  readonly #queue = new EventQueue();
  readonly #shuffle: Random | undefined;
  #sequence = 0;

  /** With `shuffle`, simultaneous events run in random order instead of the order in which they were scheduled. */
  constructor(shuffle?: Random) {
    this.#shuffle = shuffle;
  }

  schedule(
    at: number,
    kind: Kind,
    machine: Machine | undefined,
    incarnation: number,
    salt: number,
    act: () => void,
  ): Event {
    const sequence = this.#sequence++;
    // The order has 32 random bits above 21 bits of the sequence number. It is still a safe and unique integer.
    const order = this.#shuffle ? this.#shuffle.uint32() * 0x20_0000 + (sequence & 0x1f_ffff) : sequence;
    const event = { at: Math.max(at, this.now), order, kind, machine, life: incarnation, salt, act };
    this.#queue.push(event);
    return event;
  }

  callOff(event: Event): void {
    this.#queue.callOff(event);
  }

  /** Removes and returns the next event, unless it is due after `untilMs`, and advances the time to it. */
  take(untilMs: number): Event | undefined {
    const event = this.#queue.pop(untilMs);
    if (event === undefined) return undefined;
    this.now = event.at;
    this.taken++;
    this.digest.mixNumber(event.at);
    this.digest.mix(numberOf[event.kind] * 0x0100_0000 + (event.machine ? event.machine.index + 1 : 0));
    if (event.salt !== 0) this.digest.mix(event.salt);
    return event;
  }
}
