import type { Random } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import type { Line } from "./line.ts";
import { Search } from "./search.ts";

export interface MoveOwner {
  readonly clock: Clock;
  readonly random: Random;
  /** Connects to a node. The signal closes the line. */
  open(signal: AbortSignal): Promise<Line>;
  /** Called when `target` has changed. */
  onChange(): void;
}

const attemptsMax = 5;
const openMs = 30_000;
/** Refused calls wait this long, plus some round trips, for a connection to another node. */
const escapeLimit = { ms: 2_000, trips: 16 };
/** New calls wait at most this long, plus two round trips, for the calls that were sent to end. */
const drainMs = 100;
/** An urgent move waits longer, and then leaves without the answers. */
const urgentDrainMs = 5_000;
/** It waits up to this long for calls that cannot be repeated, which covers the default timeout of a write. */
export const unrepeatableDrainMs = 11_000;

/** Opens a connection to a better node while the current one continues. If anything fails, the client stays. */
export class Move {
  /** The better connection. The link holds new calls back, and takes it once the others have their answers. */
  target: Line | undefined;
  /** Whether the current node is far behind, or refuses calls. */
  isUrgent = false;
  /** Whether the link must take the target as soon as it can repeat its open calls there. */
  isOverdue = false;
  /** Whether `escape` has begun the current move. */
  isEscape = false;
  readonly #owner: MoveOwner;
  #attempt: AbortController | undefined;
  #cancelLimit: Cancel = () => {};

  constructor(owner: MoveOwner) {
    this.#owner = owner;
  }

  /** Does nothing during a move. */
  async start(isBetter: (line: Line) => boolean, isUrgent = false): Promise<void> {
    if (!this.#attempt) await this.#run((signal) => this.#find(isBetter, signal), openMs, isUrgent);
  }

  /** An urgent move that replaces any other. Calls wait for it, so it tries all addresses, and passes over frozen nodes. */
  async escape(isBetter: (line: Line) => boolean, tripMs: number): Promise<void> {
    this.stop();
    this.isEscape = true;
    await this.#run(
      (signal) => this.#search(isBetter, tripMs, signal),
      escapeLimit.ms + escapeLimit.trips * tripMs,
      true,
    );
  }

  async #run(
    find: (signal: AbortSignal) => Promise<Line | undefined>,
    findMs: number,
    isUrgent: boolean,
  ): Promise<void> {
    this.isUrgent = isUrgent;
    this.isOverdue = false;
    this.#attempt = new AbortController();
    const { signal } = this.#attempt;
    this.#limit(findMs);
    const line = await find(signal);
    if (signal.aborted) return;
    if (line === undefined) return this.stop();
    this.target = line;
    this.#limit((isUrgent ? urgentDrainMs : drainMs) + 2 * line.tripMs);
    this.#owner.onChange();
  }

  /** Connects until it meets a node for the second time. All failed attempts count as one node. */
  async #find(isBetter: (line: Line) => boolean, signal: AbortSignal): Promise<Line | undefined> {
    const met = new Set<string | undefined>();
    while (met.size < attemptsMax && !signal.aborted) {
      const line = await this.#owner.open(signal).catch(() => undefined);
      if (line && isBetter(line)) return line;
      line?.close();
      if (met.has(line?.welcome.node)) break;
      met.add(line?.welcome.node);
    }
    return undefined;
  }

  /** Connects until it finds a better node, or the signal is aborted. */
  #search(isBetter: (line: Line) => boolean, tripMs: number, signal: AbortSignal): Promise<Line | undefined> {
    const { promise, resolve } = Promise.withResolvers<Line | undefined>();
    const owner = this.#owner;
    const search = new Search({
      clock: owner.clock,
      random: owner.random,
      hasChoice: true,
      isWanted: () => true,
      isHeld: () => true,
      async open(attempt) {
        const line = await owner.open(attempt);
        if (isBetter(line)) return line;
        line.close();
        throw new Error("the node is no better");
      },
      onFound(line) {
        signal.addEventListener("abort", () => line.close());
        resolve(line);
      },
      onFailed() {},
    });
    signal.addEventListener("abort", () => {
      search.stop();
      resolve(undefined);
    });
    search.start(tripMs);
    return promise;
  }

  #limit(ms: number): void {
    const { clock } = this.#owner;
    this.#cancelLimit();
    this.#cancelLimit = clock.wake(clock.now() + ms, () => {
      this.isOverdue = this.isUrgent && this.target !== undefined;
      if (!this.isOverdue) this.stop();
      this.#owner.onChange();
    });
  }

  take(): Line {
    const line = this.target!;
    this.#attempt = undefined;
    this.stop();
    return line;
  }

  stop(): void {
    this.#cancelLimit();
    this.#attempt?.abort();
    this.#attempt = this.target = undefined;
    this.isEscape = false;
  }
}
