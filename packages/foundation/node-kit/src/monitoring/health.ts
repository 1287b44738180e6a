import type { Cancel, Clock } from "@coterie/ports";
import { errorText } from "../errors.ts";
import { Events } from "./events.ts";

/**
 * Reads stored data and checks it. After each short step, the check yields the number of bytes that the step has read. The
 * check itself reports and repairs the damage that it finds.
 */
export type Scrub = () => AsyncIterable<number>;

/** Collects what is wrong with a node that still runs, and verifies the node's stored data in the background. */
export interface Health {
  /** The reasons why the node cannot do its work at the moment. A node that has such a problem is not ready. */
  readonly problems: readonly string[];
  /** Adds a problem and warns the operator. `isDamage` also counts it as damage. Returns a function that removes the problem. */
  impair(text: string, options?: { readonly isDamage?: boolean }): Cancel;
  /** Calls `listener` after each `impair`. Returns a function that removes the listener. */
  onProblem(listener: () => void): Cancel;
  /** Counts damaged data and warns the operator. `text` names the file, and says what the node does about it. */
  damaged(text: string): void;
  /** Counts a completed repair and tells the operator. */
  repaired(text: string): void;
  /** Adds a check to every background pass. Returns a function that removes the check and ends it after its current step. */
  scrub(check: Scrub): Cancel;
  /** Runs all checks now, without the limit on their rate. Throws the signal's reason. */
  verify(signal?: AbortSignal): Promise<void>;
  /** Passes the texts of `impair`, `damaged` and `repaired` to `listener` instead of the host's warnings. Returns a function that ends this. */
  watch(listener: (text: string, isProblem: boolean) => void): Cancel;
}

/**
 * The option `extent` for a journal on this host. A copied folder is accepted as it is, because its files may have been copied at
 * different times.
 */
export function journalExtent(host: {
  readonly health?: Health;
  readonly epoch: number;
  readonly restoredAt?: number;
}): "check" | "reset" | "none" {
  if (host.health === undefined) return "none";
  return host.restoredAt === host.epoch ? "reset" : "check";
}

/** Returns the listener for `openMirroredFile`, which reports damage only after it has repaired it. */
export function reportRepair(id: string, health: Health | undefined): (damage: string) => void {
  return (damage) => {
    health?.damaged(`Node ${id} has found damaged data in its folder: ${damage}`);
    health?.repaired(`Node ${id} has written that file again from its second copy.`);
  };
}

export interface HealthParts {
  readonly clock: Clock;
  readonly warn: (text: string) => void;
  /** The most bytes that the background checks read in a second. With 0, they do not run. Default: 8 MiB. */
  readonly bytesPerSecond?: number | undefined;
  /** The shortest pause between two passes. Default: 30,000. */
  readonly intervalMs?: number | undefined;
}

/** The pause after a pass is at least this many times as long as the pass, so that much data does not keep a node busy. */
const restFactor = 20;
/** Shorter pauses are added up, because a timer for each small step would cost more than the step. */
const pauseMsMin = 5;

/**
 * The `Health` of one node. The real host has one. Pass one to `withHost` to give a simulated host the same behavior.
 */
export class NodeHealth implements Health, Disposable {
  readonly #clock: Clock;
  readonly #warn: (text: string) => void;
  readonly #bytesPerSecond: number;
  readonly #intervalMs: number;
  readonly #problems: Set<{ readonly text: string }> = new Set();
  readonly #checks: Set<{ readonly check: Scrub }> = new Set();
  readonly #events: Events<{ problem: undefined; told: readonly [text: string, isProblem: boolean] }> =
    new Events();
  readonly #counts = { damageFound: 0, repairs: 0, scrubPasses: 0, scrubbedBytes: 0 };
  /** Passes run one after another, so that a check never runs twice at a time. */
  #pass: Promise<void> = Promise.resolve();
  /** The number of `verify` calls that wait. While one waits, a background pass does not pause. */
  #waiting = 0;
  #endPause: () => void = () => {};
  #cancelNext: Cancel | undefined;

  constructor({ clock, warn, bytesPerSecond = 8 * 2 ** 20, intervalMs = 30_000 }: HealthParts) {
    this.#clock = clock;
    this.#warn = warn;
    this.#bytesPerSecond = bytesPerSecond;
    this.#intervalMs = intervalMs;
  }

  get problems(): readonly string[] {
    return Array.from(this.#problems, ({ text }) => text);
  }

  impair(text: string, { isDamage = false }: { readonly isDamage?: boolean } = {}): Cancel {
    const problem = { text };
    this.#problems.add(problem);
    if (isDamage) this.#counts.damageFound++;
    this.#tell(text, true);
    this.#events.emit("problem", undefined);
    return () => void this.#problems.delete(problem);
  }

  onProblem(listener: () => void): Cancel {
    return this.#events.on("problem", listener);
  }

  damaged(text: string): void {
    this.#counts.damageFound++;
    this.#tell(text, true);
  }

  repaired(text: string): void {
    this.#counts.repairs++;
    this.#tell(text, false);
  }

  watch(listener: (text: string, isProblem: boolean) => void): Cancel {
    return this.#events.on("told", (told) => listener(...told));
  }

  #tell(text: string, isProblem: boolean): void {
    if (this.#events.count("told") === 0) this.#warn(text);
    this.#events.emit("told", [text, isProblem]);
  }

  scrub(check: Scrub): Cancel {
    const entry = { check };
    this.#checks.add(entry);
    if (this.#cancelNext === undefined) this.#schedule(this.#intervalMs);
    return () => {
      this.#checks.delete(entry);
      if (this.#checks.size === 0) this[Symbol.dispose]();
    };
  }

  async verify(signal?: AbortSignal): Promise<void> {
    this.#waiting++;
    this.#endPause();
    try {
      await this.#runPass(signal);
    } finally {
      this.#waiting--;
    }
    signal?.throwIfAborted();
  }

  #schedule(afterMs: number): void {
    if (this.#bytesPerSecond === 0) return;
    const cancel = this.#clock.wake(this.#clock.now() + afterMs, async () => {
      const began = this.#clock.now();
      await this.#runPass(undefined);
      const restMs = Math.max(this.#intervalMs, restFactor * (this.#clock.now() - began));
      if (this.#cancelNext === cancel) this.#schedule(restMs);
    });
    this.#cancelNext = cancel;
  }

  #runPass(signal: AbortSignal | undefined): Promise<void> {
    this.#pass = this.#pass.then(async () => {
      let owedMs = 0;
      for (const entry of [...this.#checks]) {
        const hasEnded = (): boolean => !this.#checks.has(entry) || signal?.aborted === true;
        try {
          if (hasEnded()) continue;
          for await (const bytes of entry.check()) {
            this.#counts.scrubbedBytes += bytes;
            owedMs += this.#waiting > 0 ? 0 : (1_000 * bytes) / this.#bytesPerSecond;
            if (owedMs >= pauseMsMin) {
              await this.#pause(owedMs);
              owedMs = 0;
            }
            if (hasEnded()) break;
          }
        } catch (error) {
          if (!hasEnded()) this.#tell(`Stored data could not be verified: ${errorText(error)}`, true);
        }
      }
      if (!signal?.aborted) this.#counts.scrubPasses++;
    });
    return this.#pass;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#clock.wake(this.#clock.now() + ms, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  metrics(): Readonly<Record<string, number>> {
    return { problems: this.#problems.size, ...this.#counts };
  }

  /** Removes all checks. */
  [Symbol.dispose](): void {
    this.#checks.clear();
    this.#cancelNext?.();
    this.#cancelNext = undefined;
    this.#endPause();
  }
}
