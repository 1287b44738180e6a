import type { Frame, Stuck, Waits } from "../gen/mpi.ts";

/** Reports operations of this process that are in a deadlock. */
export interface StuckEffect {
  readonly type: "stuck";
  readonly operations: readonly number[];
  readonly why: string;
}

export interface DeadlockDetectorOptions {
  readonly rank: number;
  readonly afterMs: number;
  readonly silenceMs: number;
  /** The processes that have not confirmed all frames of this process yet. */
  readonly unconfirmed: () => readonly number[];
  readonly say: (to: number, kind: NonNullable<Frame["kind"]>) => void;
  readonly found: (stuck: StuckEffect) => void;
}

/** What an operation waits for. */
export interface Awaited {
  /** The processes that could end the wait. */
  readonly ranks: readonly number[];
  /** Describes the wait in error messages, for example `for a message with tag 5`. */
  readonly what: () => string;
}

/**
 * Detects deadlocks. After a long wait, a process follows the chain of waiting processes: it asks each process which processes
 * it waits for. If none of them is working and no message is in transit, none can ever continue. All are asked twice, because
 * the first reply may be outdated when the last reply arrives.
 */
export class DeadlockDetector {
  readonly #options: DeadlockDetectorOptions;
  readonly #operations: Map<number, Awaited> = new Map();
  #activity = 0;
  deadline: number = Number.POSITIVE_INFINITY;
  #inquiry = 0;
  readonly #answers: Map<number, Waits> = new Map();
  readonly #asked: Set<number> = new Set();
  #activityBefore: string | undefined;
  readonly #ended: Set<number> = new Set();
  /** By rank: the number of checks since its last frame. Counts checks, because nobody asks a process between two waits. */
  readonly #silentChecks: Map<number, number> = new Map();
  readonly #lost: Set<number> = new Set();

  constructor(options: DeadlockDetectorOptions) {
    this.#options = options;
  }

  /** Called when an operation starts to wait. */
  begin(number: number, awaited: Awaited, now: number): void {
    this.#operations.set(number, awaited);
    this.#activity++;
    this.deadline = now + this.#options.afterMs;
    if (this.#ended.size > 0) this.#giveUp(this.#ended, "has ended");
  }

  end(number: number): void {
    if (!this.#operations.delete(number)) return;
    this.#activity++;
    this.#activityBefore = undefined;
    if (this.#operations.size === 0) this.deadline = Number.POSITIVE_INFINITY;
  }

  #awaited(): number[] {
    const ranks = new Set([...this.#operations.values()].flatMap(({ ranks }) => ranks));
    return [...ranks].filter((rank) => !this.#ended.has(rank));
  }

  #own(): Waits {
    const isPresent = (rank: number): boolean => !this.#lost.has(rank);
    const isBusy = this.#options.unconfirmed().some(isPresent);
    const what = [...this.#operations.values()].map(({ what }) => what()).join(" or ");
    return {
      inquiry: this.#inquiry,
      activity: this.#activity,
      ranks: isBusy ? [] : this.#awaited().filter(isPresent),
      what: [what, ...[...this.#lost].map((rank) => `${rank} does not answer`)].join("; "),
    };
  }

  advance(now: number): void {
    const { rank: own, afterMs, silenceMs, unconfirmed, say } = this.#options;
    this.deadline = now + afterMs;
    this.#activityBefore = undefined;
    if (this.#operations.size === 0) return;
    const watched = new Set([...this.#awaited(), ...unconfirmed()]);
    watched.delete(own);
    for (const rank of watched) {
      const checks = this.#silentChecks.get(rank) ?? 0;
      this.#silentChecks.set(rank, checks + 1);
      // The silence starts at the first check that misses a reply.
      if ((checks - 1) * afterMs >= silenceMs) this.#lost.add(rank);
    }
    if (this.#lost.size > 0) this.#giveUp(new Set([...this.#lost, ...this.#ended]), "does not answer");
    this.#ask();
    // No inquiry has the number 0, so these replies only show that their senders are alive.
    for (const rank of watched) if (!this.#asked.has(rank)) say(rank, { $case: "inquiry", value: 0 });
  }

  /** Called for each frame. On a slow link, a reply may wait behind a long message. */
  heardFrom(rank: number): void {
    this.#silentChecks.delete(rank);
    if (this.#lost.delete(rank)) this.#activity++;
  }

  hasEnded(rank: number): void {
    this.#ended.add(rank);
    this.#giveUp(this.#ended, "has ended");
  }

  /** Ends the operations that only these processes could have completed. */
  #giveUp(gone: ReadonlySet<number>, how: string): void {
    for (const [number, { ranks, what }] of this.#operations)
      if (ranks.length > 0 && ranks.every((rank) => gone.has(rank)))
        this.#options.found({
          type: "stuck",
          operations: [number],
          why: `${this.#options.rank} waits for ${ranks.join(" or ")} (${what()}), which ${how}`,
        });
  }

  #ask(): void {
    this.#inquiry++;
    this.#asked.clear();
    this.#answers.clear();
    this.#onWaits(this.#options.rank, this.#own());
  }

  onInquiry(from: number, inquiry: number): void {
    this.#options.say(from, { $case: "waits", value: { ...this.#own(), inquiry } });
  }

  onWaits(from: number, waits: Waits): void {
    if (waits.inquiry === this.#inquiry && this.#operations.size > 0) this.#onWaits(from, waits);
  }

  #onWaits(from: number, waits: Waits): void {
    this.#asked.add(from);
    this.#answers.set(from, waits);
    for (const rank of waits.ranks) {
      if (this.#asked.has(rank)) continue;
      this.#asked.add(rank);
      this.#options.say(rank, { $case: "inquiry", value: this.#inquiry });
    }
    if (this.#answers.size < this.#asked.size) return;
    // A process that is not waiting is working, and may still send what the others are waiting for.
    if ([...this.#answers.values()].some(({ ranks }) => ranks.length === 0)) return;
    const activity = [...this.#answers]
      .map(([rank, answer]) => `${rank}:${answer.activity}`)
      .sort()
      .join();
    if (this.#activityBefore === activity) {
      const who = this.#cycle();
      for (const [rank, answer] of this.#answers)
        if (rank !== this.#options.rank)
          this.#options.say(rank, { $case: "stuck", value: { activity: answer.activity, who } });
      this.#reportStuck(who);
    } else {
      this.#activityBefore = activity;
      this.#ask();
    }
  }

  /** Handles a process's report of a deadlock. Without the report, this process would only notice that the other has ended. */
  onStuck({ activity, who }: Stuck): void {
    if (activity !== this.#activity || this.#operations.size === 0) return;
    const own = Math.max(
      0,
      who.findIndex((one) => one.startsWith(`${this.#options.rank} waits`)),
    );
    this.#reportStuck([...who.slice(own), ...who.slice(0, own)]);
  }

  #reportStuck(who: readonly string[]): void {
    this.#options.found({ type: "stuck", operations: [...this.#operations.keys()], why: who.join(", ") });
  }

  /** Follows the chain of waiting processes from this process until a process repeats. */
  #cycle(): string[] {
    const way: number[] = [];
    for (let rank = this.#options.rank; !way.includes(rank); rank = this.#answers.get(rank)!.ranks[0]!)
      way.push(rank);
    return way.map((rank) => {
      const { ranks, what } = this.#answers.get(rank)!;
      return `${rank} waits for ${ranks.join(" or ")} (${what})`;
    });
  }
}
