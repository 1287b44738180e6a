import type { NodeId } from "@coterie/host";
import type { TaskContext } from "../../src/index.ts";

/** The input of a task. */
export interface Job {
  /** Unique for tasks that are added, and the same for all runs of a schedule. */
  readonly name: string;
  readonly takesMs: number;
  /** How many attempts throw. */
  readonly fails: number;
  /** Whether the handler returns as soon as its signal is aborted. */
  readonly heedsSignal: boolean;
}

/** One process, from its start to its end. Times are the world's. */
export interface Life {
  readonly node: NodeId;
  readonly version: number;
  readonly faults: { readonly what: "killed" | "frozen" | "stopped"; readonly at: number }[];
  isOver: boolean;
}

/** One call of a handler. */
export interface Attempt {
  readonly task: TaskContext<Job>;
  readonly life: Life;
  readonly startedAt: number;
  end?: { readonly at: number; readonly how: "done" | "threw" | "aborted" };
}

/** A task that a process has confirmed. */
export interface Added {
  readonly id: number;
  readonly confirmedAt: number;
  /** The earliest time at which the task may start. */
  readonly dueAt: number;
  /** Tasks with the same key and without a delay are done in order. */
  readonly key?: string | undefined;
  /** Set for the tasks of the name that has one task running at a time. */
  readonly priority?: number | undefined;
  readonly children?: readonly number[] | undefined;
}

/** What has happened in a simulated day. Checks each attempt when it starts, and the order of the tasks at the end. */
export class History {
  readonly attempts: Map<number, Attempt[]> = new Map();
  readonly added: Added[] = [];
  readonly violations: string[] = [];
  readonly counts: Record<string, number> = {};
  readonly repetitions: Record<string, number> = {};
  /** The last time at which a voter was down, frozen or stopping. */
  voterFaultAt = Number.NEGATIVE_INFINITY;
  readonly #leaseMs: number;
  readonly #isFrozen: (life: Life) => boolean;

  constructor(leaseMs: number, isFrozen: (life: Life) => boolean) {
    this.#leaseMs = leaseMs;
    this.#isFrozen = isFrozen;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  onStart(attempt: Attempt): void {
    const { id } = attempt.task;
    const earlier = this.attempts.get(id) ?? [];
    this.attempts.set(id, [...earlier, attempt]);
    for (const other of earlier.filter(isRunning))
      if (other.task.signal.aborted) this.count("overlaps with an attempt whose signal was aborted");
      else if (this.#isFrozen(other.life)) this.count("overlaps with an attempt in a frozen process");
      else this.violations.push(`task ${id} runs twice at a time`);
    const previous = earlier.at(-1);
    if (previous === undefined) return;
    const reason = this.#reasonAfter(previous);
    if (reason === undefined) this.violations.push(`task ${id} was repeated without a reason`);
    else this.repetitions[reason] = (this.repetitions[reason] ?? 0) + 1;
  }

  /** Call this just after a frozen process has continued. It must have noticed which tasks it has lost. */
  onResumed(life: Life): void {
    for (const [id, all] of this.attempts)
      for (const attempt of all.slice(0, -1))
        if (attempt.life === life && isRunning(attempt) && !attempt.task.signal.aborted)
          this.violations.push(`task ${id} continues after a freeze, although another process has it`);
  }

  #reasonAfter({ task, life, startedAt, end }: Attempt): string | undefined {
    if (end?.how === "threw") return "the handler threw";
    if (end?.how !== "done" && task.signal.reason?.name === "StoppedError")
      return "interrupted by an orderly stop";
    const until = (end?.at ?? Number.POSITIVE_INFINITY) + this.#leaseMs;
    const fault = life.faults.find(({ at }) => at >= startedAt && at <= until);
    const when = end?.how === "done" ? "before the acknowledgement was stored" : "while the task ran";
    if (fault !== undefined && fault.what !== "stopped") return `${fault.what} ${when}`;
    if (this.voterFaultAt >= startedAt - this.#leaseMs) return `cut off by the failure of voters ${when}`;
    // The process had already used up most of its lease.
    const wasFrozen = life.faults.some(
      ({ what, at }) => what === "frozen" && at >= startedAt - 3 * this.#leaseMs,
    );
    return wasFrozen ? "frozen just before the task began" : undefined;
  }

  isDone(id: number): boolean {
    return this.attempts.get(id)?.at(-1)?.end?.how === "done";
  }

  /** `toleranceMs`: how much the wall clocks may differ. */
  checkAdded(toleranceMs: number): void {
    const lost = this.added.filter(({ id }) => !this.isDone(id));
    for (const { id } of lost) this.violations.push(`task ${id} is not done`);
    if (lost.length > 0) return;
    for (const { id, dueAt, children = [] } of this.added) {
      if (this.#first(id).startedAt < dueAt - toleranceMs) this.violations.push(`task ${id} started early`);
      for (const child of children) this.checkOrder("a child and its parent", [child, id]);
    }
    for (const [key, all] of Map.groupBy(this.added, ({ key }) => key))
      if (key !== undefined)
        this.checkOrder(
          `key ${key}`,
          all.map(({ id }) => id).sort((a, b) => a - b),
        );
    this.#checkPriorities();
  }

  /** Each task must start after the last attempt of the task before it has ended. */
  checkOrder(what: string, ids: readonly number[]): void {
    for (const [i, id] of ids.slice(1).entries()) {
      this.count("pairs checked for order");
      const endedAt = this.attempts.get(ids[i]!)?.at(-1)?.end?.at ?? Number.POSITIVE_INFINITY;
      if (this.#first(id).startedAt < endedAt)
        this.violations.push(`${what}: ${id} began before ${ids[i]} was done`);
    }
  }

  /** When a task ends, the waiting task with the highest priority is next. Skips tasks whose first delivery was lost. */
  #checkPriorities(): void {
    const ranked = this.added
      .filter(({ id, priority }) => priority !== undefined && this.#first(id).task.attempt === 1)
      .map((added) => ({ ...added, ...this.#first(added.id) }))
      .sort((a, b) => a.startedAt - b.startedAt);
    for (const [i, { id, priority, startedAt }] of ranked.entries()) {
      const before = ranked[i - 1]?.end;
      if (before?.how !== "done" || before.at > startedAt) continue;
      for (const other of ranked.slice(i + 1).filter(({ confirmedAt }) => confirmedAt < before.at)) {
        this.count("pairs checked for priority");
        if (other.priority! > priority!)
          this.violations.push(`task ${id} overtook task ${other.id}, which has a higher priority`);
      }
    }
  }

  #first(id: number): Attempt {
    return this.attempts.get(id)![0]!;
  }
}

function isRunning({ life, end }: Attempt): boolean {
  return end === undefined && !life.isOver;
}
