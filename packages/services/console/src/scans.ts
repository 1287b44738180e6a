import { endsWithin, sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** Looks through a long list in short steps. After each step, it yields what it has found so far. */
export type Scan<Found> = AsyncGenerator<Found, Found>;

export interface Scanned<Found> {
  /** Undefined until the first step has ended. */
  readonly found: Found | undefined;
  readonly isFinished: boolean;
  /** How long ago the scan has begun. It may lack later changes. */
  readonly ageMs: number;
}

interface Pass {
  readonly scan: Scan<unknown>;
  readonly startedAt: number;
  found?: unknown;
}

interface Entry {
  /** The pass that is under way, and the latest one that has finished. */
  current?: Pass | undefined;
  finished?: Pass;
  wasShown?: boolean;
  usedAt: number;
  running?: Promise<void> | undefined;
  failure?: { readonly error: unknown };
}

/** One request begins steps for this long, and waits a little longer for its last step. */
const workMs = 100;
const patienceMs = 130;
/** An open page asks more often than this. Other requests get no result that was shown before. */
const freshMs = 5_000;
const keepMs = 60_000;
const entriesMax = 32;

/**
 * Spreads scans over requests, so that each page answers in time. A request continues the scan of the request before it.
 * A finished scan is repeated, and its result is shown until the next one is complete. No step begins between requests.
 */
export class Scans {
  readonly #clock: Clock;
  readonly #entries: Map<string, Entry> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Requests with the same key share a scan. Throws what the scan throws. */
  async advance<Found>(key: string, begin: () => Scan<Found>): Promise<Scanned<Found>> {
    const entry = this.#entryFor(key);
    if (entry.failure === undefined) {
      entry.current ??= { scan: begin(), startedAt: entry.usedAt };
      entry.running ??= this.#run(entry, entry.current).finally(() => {
        entry.running = undefined;
      });
      await endsWithin(this.#clock, entry.running, { timeoutMs: patienceMs });
    }
    if (entry.failure !== undefined) {
      this.#entries.delete(key);
      throw entry.failure.error;
    }
    const { found, startedAt } = (entry.finished ?? entry.current)!;
    const isFinished = entry.finished !== undefined;
    entry.wasShown = isFinished;
    return { found: found as Found | undefined, isFinished, ageMs: this.#clock.now() - startedAt };
  }

  /** Discards all results, after a change that makes them wrong. */
  clear(): void {
    this.#entries.clear();
  }

  #entryFor(key: string): Entry {
    const now = this.#clock.now();
    for (const [one, { usedAt, wasShown }] of this.#entries)
      if (now - usedAt > (wasShown ? freshMs : keepMs)) this.#entries.delete(one);
    const entry = this.#entries.get(key) ?? { usedAt: now };
    entry.usedAt = now;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    if (this.#entries.size > entriesMax) this.#entries.delete(this.#entries.keys().next().value!);
    return entry;
  }

  async #run(entry: Entry, pass: Pass): Promise<void> {
    try {
      do {
        const { value, done } = await pass.scan.next();
        pass.found = value;
        if (done) {
          [entry.finished, entry.current] = [pass, undefined];
          return;
        }
        // Lets the event loop turn.
        await sleep(this.#clock, 1);
      } while (this.#clock.now() - entry.usedAt < workMs);
    } catch (error) {
      entry.failure = { error };
    }
  }
}
