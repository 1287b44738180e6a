// Stands for an outside service, such as a payment API. No crash and no restore takes an effect back.
import type { Stage } from "@coterie/simulation";
import type { Effect } from "../workload/application.ts";
import type { Windows } from "./windows.ts";

/** One run of a job's handler, or of a step. */
export interface Attempt extends Effect {
  readonly machine: string;
  readonly from: number;
  to?: number;
  /** Set if it has failed, or if a restore has lost its outcome. */
  lostBy?: "failed-attempt" | "restore";
}

/** The time in which a healthy cluster stores the outcome of an attempt. */
const storeMs = 500;

export class Ledger {
  readonly #except: (name: string) => void;
  readonly #windows: Windows;
  /** The latest attempt of each effect, by its name. */
  readonly #attempts: Map<string, Attempt> = new Map();

  constructor({ except }: Stage<unknown>, windows: Windows) {
    this.#except = except;
    this.#windows = windows;
  }

  /** Records an attempt that begins. Returns what is wrong with it. */
  record(attempt: Attempt): string | undefined {
    const { name, key, machine } = attempt;
    const last = this.#attempts.get(name);
    this.#attempts.set(name, attempt);
    if (last === undefined) return undefined;
    if (last.key !== key) return `${name} had the key ${last.key}, and now has ${key}`;
    if (last.lostBy) return void this.#except(`repeat-by-${last.lostBy}`);
    // The earlier attempt decides, because a lease and a backoff can delay its repeat beyond the window.
    const storedAt = (last.to ?? attempt.from) + storeMs;
    if (this.#windows.allow(last.machine, undefined, last.from, storedAt)) return undefined;
    return `${name} ran on ${last.machine} from ${last.from} to ${last.to} ms, and runs again on ${machine}`;
  }

  /** The cluster goes back to its state of this time, or of a later one. */
  restore(time: number): void {
    for (const attempt of this.#attempts.values())
      if ((attempt.to ?? time) + storeMs >= time) attempt.lostBy ??= "restore";
  }
}
