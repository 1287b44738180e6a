import type { Cancel, Clock, NodeId } from "@coterie/ports";

/** A warning of a run, with all its repeats. */
export interface SimulatedWarning {
  readonly text: string;
  /** The nodes that gave it. Empty if it came from code outside all nodes. */
  readonly nodes: readonly NodeId[];
  readonly times: number;
  /** When it was first given. */
  readonly atMs: number;
}

/** Collects the distinct warnings of a world. */
export class Warnings {
  readonly #byText = new Map<string, SimulatedWarning>();

  get all(): readonly SimulatedWarning[] {
    return [...this.#byText.values()];
  }

  add(text: string, node: NodeId | undefined, nowMs: number): void {
    const { nodes = [], times = 0, atMs = nowMs } = this.#byText.get(text) ?? {};
    const isKnown = node === undefined || nodes.includes(node);
    this.#byText.set(text, { text, nodes: isKnown ? nodes : [...nodes, node], times: times + 1, atMs });
  }
}

/**
 * A clock for timers that only warn. They are no events, because each event changes the digest and the order of later events, and
 * saved plans must replay. Instead, they fire after the first event of their node at which they are due.
 */
export class WarningClock implements Clock {
  readonly #clock: Clock;
  readonly #timers = new Set<{ readonly at: number; readonly fn: () => void }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now();
  }

  wall(): number {
    return this.#clock.wall();
  }

  wake(at: number, fn: () => void): Cancel {
    const timer = { at, fn };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  fireDue(): void {
    if (this.#timers.size === 0) return;
    const now = this.now();
    for (const timer of this.#timers) if (timer.at <= now && this.#timers.delete(timer)) timer.fn();
  }
}

/**
 * Gives a host's `warn` the property `simulated`. It tells the protocols that the warnings are not printed, and has the clock for
 * their timers. It is a property of the function, so that it ends when a test replaces `warn` with its own.
 */
export function simulatedWarn(warn: (text: string) => void, clock: Clock): (text: string) => void {
  // `withHost` binds the methods of a host, and a bound function would lack the property.
  return Object.assign(warn, { simulated: { clock }, bind: () => warn });
}
