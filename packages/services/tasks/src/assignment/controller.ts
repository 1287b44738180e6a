import { errorText, type Random } from "@coterie/node-kit";
import { syncResult } from "@coterie/options";
import { Assignment } from "./assignment.ts";
import { oneQueue, type Policy } from "./policies.ts";

/** A worker's complete state, sent after each change and at regular intervals. So a lost report does no harm. */
export interface Report {
  /** The number of this report. The controller ignores reports with lower numbers than the latest report. */
  readonly number: number;
  /** How many tasks the worker can do at a time; 0: the worker accepts no more tasks. */
  readonly concurrency: number;
  readonly weight: number;
  /** The reign to which the counted turns belong. A reign is the time for which one controller knows a worker. */
  readonly reign: number;
  /** The number of turns that the worker has received, and the number that it has used, even if it found no task. */
  readonly heard: number;
  readonly used: number;
  /** The number of tasks that the worker is working on, or about to start. */
  readonly busy: number;
  /** Whether the worker requests a response. A response contains missed turns, and shows that there is a controller. */
  readonly asks: boolean;
}

interface KnownWorker {
  /** Turns are counted from the beginning of the reign. */
  readonly reign: number;
  report: Report;
  heardAt: number;
  given: number;
  /** The numbers of the worker's tasks in the assignment. */
  readonly begun: number[];
}

/** The maximum number of open turns. More tasks may wait in the queue. */
const turnsMax = 100_000;

/** Workers that are silent for longer get no more turns. */
export const silenceMs = 3_000;

/**
 * Decides which worker takes the next task of a queue. The controller holds no tasks. It only gives turns to workers, and the
 * queue delivers each task to one worker. So no task is lost or done twice if a controller dies, or if two controllers are
 * active for a moment. The next controller learns the state from the workers' reports.
 */
export class Controller {
  readonly #assignment: Assignment<number>;
  readonly #workers: Map<string, KnownWorker> = new Map();
  readonly #nextReign: () => number;
  readonly #give: (worker: string, reign: number, turns: number) => void;
  #last = 0;

  /** `give` is called with the total number of turns that a worker has received in its reign. */
  constructor(
    policy: Policy,
    random: Random,
    nextReign: () => number,
    give: (worker: string, reign: number, turns: number) => void,
  ) {
    this.#nextReign = nextReign;
    this.#give = give;
    this.#assignment = new Assignment(policy, random, (turn, name) => {
      const worker = this.#workers.get(name)!;
      worker.begun.push(turn);
      give(name, worker.reign, ++worker.given);
    });
  }

  receive(name: string, report: Report, now: number): void {
    const known = this.#workers.get(name);
    if (known !== undefined && report.number <= known.report.number) return;
    if (report.concurrency === 0) return this.#leave(name);
    const hasHeard = report.reign === known?.reign;
    // A worker that no longer counts the turns of this reign has followed another controller in the meantime.
    if (known === undefined || (!hasHeard && known.report.reign === known.reign))
      return this.#join(name, report, now);
    known.report = hasHeard ? report : { ...report, heard: 0, used: 0 };
    known.heardAt = now;
    if (report.asks) this.#give(name, known.reign, known.given);
    const busy = known.given - known.report.heard + report.busy;
    for (const turn of known.begun.splice(0, known.begun.length - busy)) this.#assignment.done(turn, name);
  }

  /** Adds a worker with the tasks that it is working on. */
  #join(name: string, report: Report, now: number): void {
    this.#leave(name);
    const reign = this.#nextReign();
    const begun = Array.from({ length: report.busy }, () => ++this.#last);
    const worker = { reign, report: { ...report, heard: 0, used: 0 }, heardAt: now, given: 0, begun };
    this.#workers.set(name, worker);
    this.#give(name, reign, 0);
    this.#assignment.join(name, report, [...begun]);
  }

  #leave(name: string): void {
    this.#workers.delete(name);
    this.#assignment.leave(name);
  }

  /** Removes silent workers. */
  advance(now: number): void {
    for (const [name, { heardAt }] of [...this.#workers]) if (now - heardAt > silenceMs) this.#leave(name);
  }

  /** Ensures that there is a turn for each of the `ready` tasks in the queue. */
  update(ready: number): void {
    let open = this.#assignment.waiting;
    for (const { given, report } of this.#workers.values()) open += given - report.used;
    for (; open < Math.min(ready, turnsMax); open++) this.#assignment.add(++this.#last);
  }
}

/** Makes a policy fall back to any free worker if it throws or returns an unknown worker. Calls `warn` the first time. */
export function checkedPolicy(policy: Policy, warn: (what: string) => void): Policy {
  const fallback = oneQueue();
  let hasWarned = false;
  const warnOnce = (what: string): void => {
    if (!hasWarned) warn(what);
    hasWarned = true;
  };
  return {
    steals: policy.steals === true,
    choose(workers, random) {
      try {
        const chosen = syncResult("choose", policy.choose(workers, random)) ?? undefined;
        if (chosen === undefined || workers.includes(chosen)) return chosen;
        warnOnce("its policy returned none of the given workers. It must return one of them, or undefined.");
      } catch (error) {
        warnOnce(`its policy threw: ${errorText(error)}`);
      }
      return fallback.choose(workers, random);
    },
  };
}
