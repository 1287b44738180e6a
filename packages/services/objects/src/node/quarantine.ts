// When code ends its process, all other work in that process is lost too. The cause is lost in every crash, so it is parked first
// if all other work misses one crash. The quarantine arranges that. INTERNALS.md has the reasons.
import type { Cancel } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { type Suspect, suspectFrom } from "../core/runtime.ts";
import type { Parts } from "./parts.ts";

interface Stage {
  /** The process must survive this long without the suspects. */
  readonly delayMs: number;
  /** The suspects then share this time to start one after another. */
  readonly spreadMs: number;
}

const lastStage: Stage = { delayMs: 180_000, spreadMs: 600_000 };
/** One stage for each loss, from `suspectFrom` on. */
const stages: readonly Stage[] = [
  { delayMs: 0, spreadMs: 1_000 },
  { delayMs: 10_000, spreadMs: 5_000 },
  { delayMs: 40_000, spreadMs: 60_000 },
  { delayMs: 90_000, spreadMs: 300_000 },
];

interface Waiter {
  readonly id: string;
  readonly signal: AbortSignal;
  readonly starts: ChangeWaiter;
  readonly ends: ChangeWaiter;
}

/** Delays the steps and alarms that were lost repeatedly. The longest wait does not depend on their number. */
export class Quarantine {
  readonly #parts: Parts;
  readonly #hasDelays: boolean;
  /** The suspects that wait, by their number of losses. */
  readonly #lines: Map<number, Waiter[]> = new Map();

  /** `testObjects` has no delays, because its timers use real time. */
  constructor(parts: Parts, { hasDelays }: { readonly hasDelays: boolean }) {
    this.#hasDelays = hasDelays;
    this.#parts = parts;
  }

  /** Resolves when the work may start or its signal is aborted, with a function to call at the work's end. */
  async enter({ id, losses, signal }: Suspect): Promise<Cancel> {
    const { clock } = this.#parts.host;
    const waiter: Waiter = { id, signal, starts: new ChangeWaiter(clock), ends: new ChangeWaiter(clock) };
    const line = this.#lines.get(losses);
    if (line) line.push(waiter);
    else void this.#serve(losses, [waiter]);
    await waiter.starts.next([signal]);
    return () => waiter.ends.onChange();
  }

  async #serve(losses: number, line: Waiter[]): Promise<void> {
    const { host, options, stopped, warn } = this.#parts;
    const { clock } = host;
    const stage = stages[losses - suspectFrom] ?? lastStage;
    const { spreadMs } = losses + 1 >= options.lostAttemptsMax ? lastStage : stage;
    const delayMs = this.#hasDelays ? stage.delayMs : 0;
    const opensAt = clock.now() + delayMs;
    this.#lines.set(losses, line);
    if (delayMs > 0)
      warn(
        "quarantine",
        `Steps and alarms that were lost with their process ${losses} times start again in ${delayMs / 1_000} s, one after another. This shows whether one of them causes the crashes.`,
      );
    await new ChangeWaiter(clock).next([stopped], opensAt);
    // The order is reversed after each loss, so work that has started before the cause now starts after it.
    line.sort((a, b) => Number(a.id > b.id) - Number(a.id < b.id));
    if (losses % 2 === 1) line.reverse();
    while (line.length > 0) {
      const shareMs = (opensAt + spreadMs - clock.now()) / line.length;
      const { signal, starts, ends } = line.shift()!;
      starts.onChange();
      if (shareMs >= 1) await ends.next([stopped, signal], clock.now() + shareMs, 0);
    }
    this.#lines.delete(losses);
  }
}
