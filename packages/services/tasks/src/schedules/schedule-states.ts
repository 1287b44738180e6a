import type { Clock } from "@coterie/ports";
import { Turns } from "../turns.ts";
import { titleOf } from "./declaration.ts";
import { firstOf, type Progress, type Question, type Stored } from "./records/record-kinds.ts";
import { skewMsMax } from "./records/records.ts";
import type { StoredSchedules } from "./records/stored-schedules.ts";

export interface ScheduleProblem {
  readonly kind: "undeclared-schedule" | "skipped-runs";
  readonly name: string;
  readonly text: string;
  readonly isMinor: boolean;
}

/** The time between two questions about a schedule, for every thousand schedules. Also how long an answer may take. */
export const askMs = 600_000;
/** Skipping is a problem once it has lasted this long. */
const skippingMs = 3_600_000;

/** What the schedules have done, and whether their code still runs. */
export class ScheduleStates {
  readonly #clock: Clock;
  readonly #stored: StoredSchedules;
  readonly #turns: Turns;
  readonly #unsaved: Map<string, Progress> = new Map();
  #askedAt: number;

  constructor(clock: Clock, stored: StoredSchedules) {
    this.#clock = clock;
    this.#stored = stored;
    this.#turns = new Turns(clock, 500);
    // The processes get a minute to declare their schedules.
    this.#askedAt = clock.now() - askMs + 60_000;
  }

  progressOf(identity: string): Progress | undefined {
    return this.#unsaved.get(identity) ?? this.#stored.progressOf(identity);
  }

  /** Without `job`, the run was skipped. */
  onRun(identity: string, at: number, job: number | undefined): void {
    const { lastRun, skippedSince = at } = this.progressOf(identity) ?? {};
    const outcome = job === undefined ? { lastRun, skippedSince } : { lastRun: { at, job } };
    this.#unsaved.set(identity, { kind: "progress", identity, at, ...outcome });
  }

  /** The progress that no process has written yet. */
  unsaved(): Progress[] {
    for (const { identity, at } of this.#unsaved.values()) {
      const saved = this.#stored.progressOf(identity)?.at ?? -Infinity;
      const isSaved = saved === at || (saved > at && saved < this.#clock.wall() + skewMsMax);
      if (isSaved || !this.#stored.all.has(identity)) this.#unsaved.delete(identity);
    }
    return [...this.#unsaved.values()];
  }

  /** Answers for the schedules that are declared here. The leader also asks about the others from time to time. */
  async rollCall(isDeclared: (stored: Stored) => boolean, isLeader: boolean): Promise<Question[]> {
    const { all, flagged } = this.#stored;
    const asks = isLeader && this.#clock.now() - this.#askedAt > askMs * Math.ceil(all.size / 1_000);
    if (asks) this.#askedAt = this.#clock.now();
    const records: Question[] = [];
    for (const identity of (asks ? all : flagged).keys()) {
      await this.#turns.take();
      const stored = this.#stored.current(identity);
      if (!stored?.body.declaration.needsCode) continue;
      const about = { identity, record: stored.id, at: Math.floor(this.#clock.wall()) };
      const asked = this.#stored.questionOf(stored);
      const isOpen = asked?.body.kind === "question";
      const overdueMs = isOpen ? Math.floor(this.#clock.now() - asked.readAt - askMs) : 0;
      if (isOpen && isDeclared(stored)) records.push({ kind: "answer", ...about });
      else if (asks && !isOpen && !isDeclared(stored)) records.push({ kind: "question", ...about });
      else if (isLeader && isOpen && !asked.body.listedAt && overdueMs > 0)
        records.push({ ...asked.body, listedAt: about.at - overdueMs });
    }
    return records;
  }

  undeclaredSince(stored: Stored): number | undefined {
    const asked = this.#stored.questionOf(stored)?.body;
    return asked?.kind === "question" && this.#clock.wall() - asked.at > askMs ? asked.at : undefined;
  }

  /** Whether a later record continues this held schedule, which adds no jobs without its program. */
  #isEdited(stored: Stored): boolean {
    const { kind, identity } = stored.body;
    return (
      kind === "held" &&
      this.#stored
        .siblingsOf(stored.body)
        .some((one) => one.body.previous?.identity === identity && firstOf(one).id > firstOf(stored).id)
    );
  }

  /** At most one problem of each kind for each name. */
  problems(): ScheduleProblem[] {
    const problems = new Map<string, ScheduleProblem>();
    for (const identity of this.#stored.flagged) {
      const stored = this.#stored.current(identity);
      if (stored === undefined) continue;
      const { declaration } = stored.body;
      const { name, id = identity } = declaration;
      const { at = 0, skippedSince = at } = this.progressOf(identity) ?? {};
      const undeclared = this.undeclaredSince(stored);
      const kind = undeclared === undefined ? "skipped-runs" : "undeclared-schedule";
      if (problems.has(`${kind} ${name}`) || (undeclared === undefined && at - skippedSince < skippingMs))
        continue;
      if (undeclared !== undefined && this.#isEdited(stored)) continue;
      const since = new Date(undeclared ?? skippedSince).toISOString();
      const effect =
        stored.body.kind === "held"
          ? "It adds no jobs until its program runs again."
          : "It still fires, unless its jobs have waited an hour without a worker. To keep it without a running program, declare it with stored: true.";
      const what =
        undeclared === undefined
          ? `The ${titleOf(declaration)} has skipped its runs since ${since}, because an earlier job has not finished. Check the workers, or cancel that job.`
          : `No process has declared the ${titleOf(declaration)} since ${since}. ${effect}`;
      const text = `${what} If its code is gone, remove it on the console's page Schedules, or call tasks.removeSchedule(${JSON.stringify(name)}, ${JSON.stringify(id)}).`;
      problems.set(`${kind} ${name}`, { kind, name, text, isMinor: true });
    }
    return [...problems.values()];
  }
}
