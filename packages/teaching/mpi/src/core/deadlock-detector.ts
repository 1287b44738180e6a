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
  /** Whether this process has sent frames that are not confirmed yet. */
  readonly isBusy: () => boolean;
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
  /** By rank: the time since which a process has not replied to inquiries. */
  readonly #silentSince: Map<number, number> = new Map();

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

  #own(): Waits {
    const operations = this.#options.isBusy() ? [] : [...this.#operations.values()];
    return {
      inquiry: this.#inquiry,
      activity: this.#activity,
      ranks: [...new Set(operations.flatMap(({ ranks }) => ranks))].filter((rank) => !this.#ended.has(rank)),
      what: operations.map(({ what }) => what()).join(" or "),
    };
  }

  advance(now: number): void {
    this.deadline = now + this.#options.afterMs;
    const lost = [...this.#asked].filter((rank) => !this.#answers.has(rank) && this.#isLost(rank, now));
    if (lost.length > 0) this.#giveUp(new Set([...lost, ...this.#ended]), "does not answer");
    this.#activityBefore = undefined;
    if (this.#operations.size > 0) this.#ask();
  }

  /** Called when a process does not reply. It may be busy or have failed. */
  #isLost(rank: number, now: number): boolean {
    const since = this.#silentSince.get(rank) ?? now;
    this.#silentSince.set(rank, since);
    return now - since >= this.#options.silenceMs;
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
    this.#silentSince.delete(from);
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
