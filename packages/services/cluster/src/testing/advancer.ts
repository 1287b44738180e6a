import type { Poller } from "@coterie/node-kit/internal";
import type { Objects } from "@coterie/objects";
import { inspectObjects } from "@coterie/objects/internal";
import { ClusterOptionError } from "../errors.ts";
import { microtasksDone, real } from "./real.ts";
import type { TestClock } from "./test-clock.ts";
import type { Work } from "./watch-work.ts";

/** After this much real time, the event loop gets a turn. */
const turnMsMax = 20;
/** A timer that waits for the clock's next millisecond sets itself again. */
const yieldsMax = 20;
const workWaitMsDefault = 2_000;
/** Test runners often give up after five seconds. */
const stalledMs = 1_500;
/** More work than this at one time of the clock is taken for an endless loop. */
const worksAtOnceMax = 100_000;

export interface AdvancerParts {
  readonly clock: TestClock;
  readonly workWaitMs: number | undefined;
  readonly onTime: ((now: number) => void) | undefined;
  readonly onWarning: (text: string) => void;
}

interface Running {
  readonly title: string;
  /** How much real time the clock has waited for the work. */
  waitedMs: number;
}

const realNow = (): number => real.uptime() * 1_000;

/** Moves the clock of a test cluster. The clock stands still while the application's code runs, which may do real I/O. */
export class Advancer {
  readonly pollers: Set<Poller> = new Set();
  readonly #parts: AdvancerParts;
  readonly #running: Set<Running> = new Set();
  #method: Running | undefined;
  readonly #objects: Set<Objects> = new Set();
  /** The next alarm of an object, and the changes that it includes. Objects find their alarms by polling. */
  #alarm = { at: Number.POSITIVE_INFINITY, changes: -1 };
  #started = 0;
  #latest = "";
  #onEnd = (): void => {};
  #isAdvancing = false;
  #moved: Promise<void> = Promise.resolve();
  #turnedAt = 0;

  constructor(parts: AdvancerParts) {
    this.#parts = parts;
  }

  follow(objects: Objects): void {
    if (this.#objects.has(objects)) return;
    this.#objects.add(objects);
    objects.stopped.addEventListener("abort", () => this.#objects.delete(objects));
  }

  async watch({ kind, title }: Pick<Work, "kind" | "title">, run: () => unknown): Promise<unknown> {
    // A test often holds a lock while it moves the clock.
    if (kind === "lock") return run();
    const running = { title, waitedMs: 0 };
    this.#started++;
    this.#latest = title;
    this.#parts.clock.noteChange();
    this.#running.add(running);
    try {
      return await run();
    } finally {
      this.#running.delete(running);
      this.#onEnd();
    }
  }

  /** Explains a wait that only `advance` can end. A test runner would report only a timeout. */
  async explainWait<Value>(call: string, waiting: Promise<Value>): Promise<Value> {
    const { clock, onWarning } = this.#parts;
    let { changes } = clock;
    const timer = real.setTimeout(() => {
      if (this.#isAdvancing || this.#running.size > 0 || changes !== clock.changes) {
        changes = clock.changes;
        timer.refresh();
      } else
        onWarning(
          `${call} is still waiting, and no job is running. If the job has a delay or waits for a retry, call advance before you await it.`,
        );
    }, stalledMs);
    return waiting.finally(() => real.clearTimeout(timer));
  }

  async advance(ms: number): Promise<void> {
    if (this.#isAdvancing)
      throw new ClusterOptionError("advance was called before its previous call has ended. Await each call.");
    this.#isAdvancing = true;
    try {
      this.#catchUp([...this.pollers]);
      await this.#moveBy(ms, () => false);
    } finally {
      this.#isAdvancing = false;
    }
  }

  /** Moves the clock until the promise has settled. */
  async advanceUntil(promise: Promise<unknown>): Promise<void> {
    let isOver = false;
    const over = (): void => {
      isOver = true;
      this.#onEnd();
    };
    promise.then(over, over);
    await Promise.race([promise, this.#moveBy(86_400_000, () => isOver)]);
    await promise;
  }

  /** Stops looking for alarms, because a store that closes may not answer. */
  unfollow(): void {
    this.#objects.clear();
  }

  /** Moves take turns. Otherwise, one could skip ahead while the other still runs what is due. */
  #moveBy(ms: number, isOver: () => boolean): Promise<void> {
    const move = this.#moved.then(() => this.#moveTo(this.#parts.clock.time + ms, isOver));
    this.#moved = move.catch(() => {});
    return move;
  }

  async #moveTo(end: number, isOver: () => boolean): Promise<void> {
    const { clock, onTime } = this.#parts;
    for (let started = -1; ;) {
      await this.#settle(clock.time >= end, isOver);
      if (clock.time >= end || isOver()) return;
      // A poll may notice what the work has done.
      if (started !== this.#started) clock.resumePolls();
      started = this.#started;
      if (this.#alarm.changes !== clock.changes) await this.#readAlarm();
      if (isOver()) return;
      const alarmAt = this.#alarm.at > clock.time ? this.#alarm.at : end;
      clock.time = Math.max(clock.time, Math.min(end, alarmAt, clock.nextDue));
      onTime?.(clock.forHost.wall());
      if (clock.time >= Math.min(end, this.#alarm.at)) clock.resumePolls();
    }
  }

  async #readAlarm(): Promise<void> {
    const { clock } = this.#parts;
    const { changes } = clock;
    let wall = Number.POSITIVE_INFINITY;
    // The objects may have been closed.
    for (const { nextDue } of [...this.#objects].map(inspectObjects))
      wall = Math.min(wall, (await nextDue().catch(() => undefined)) ?? wall);
    this.#alarm = { at: Math.floor(clock.time) + wall - clock.forHost.wall(), changes };
  }

  /** Runs everything that is due now. */
  async #settle(isLast: boolean, isOver: () => boolean): Promise<void> {
    const { clock } = this.#parts;
    const first = this.#started;
    await microtasksDone();
    for (let yields = 0, started = first; !isOver();) {
      if (this.#started - first > worksAtOnceMax)
        throw new ClusterOptionError(
          `The clock cannot advance, because new work is always due at once. The latest is ${this.#latest}. Add it with a delay.`,
        );
      if (realNow() - this.#turnedAt > turnMsMax) {
        await new Promise((resolve) => real.setImmediate(resolve));
        this.#turnedAt = realNow();
        await microtasksDone();
      }
      if (started !== this.#started) [yields, started] = [0, this.#started];
      if (await clock.fireDue()) continue;
      const awaited = this.#awaited();
      if (awaited.length === 0 && this.#catchUp([...this.pollers].filter((one) => one.hasNews()))) continue;
      if (awaited.length > 0) await this.#waitFor(awaited);
      else if (!((isLast || started !== first) && yields++ < yieldsMax && (await clock.fireYield()))) return;
    }
  }

  /** Holds the clock until these pollers have looked. Returns whether there are any. */
  #catchUp(pollers: readonly Poller[]): boolean {
    for (const { title, catchUp } of pollers) void this.watch({ kind: "message", title }, catchUp);
    return pollers.length > 0;
  }

  /** The work that holds the clock. */
  #awaited(): Running[] {
    if ([...this.#objects].some((one) => inspectObjects(one).isBusy()))
      this.#method ??= { title: "a method of an object", waitedMs: 0 };
    else this.#method = undefined;
    const all = this.#method ? [...this.#running, this.#method] : [...this.#running];
    return all.filter(({ waitedMs }) => waitedMs < (this.#parts.workWaitMs ?? workWaitMsDefault));
  }

  async #waitFor(awaited: readonly Running[]): Promise<void> {
    const { workWaitMs, onWarning } = this.#parts;
    const began = realNow();
    await new Promise<void>((resolve) => {
      const timer = real.setTimeout(resolve, 2);
      this.#onEnd = () => {
        real.clearTimeout(timer);
        resolve();
      };
    });
    // While other tests block the event loop, the work cannot proceed, so that time does not count.
    const waitedMs = Math.min(realNow() - began, turnMsMax);
    await microtasksDone();
    for (const work of awaited) {
      work.waitedMs += waitedMs;
      // A test that sets the option expects work to hang.
      if (workWaitMs === undefined && work.waitedMs >= workWaitMsDefault)
        onWarning(
          `The test clock moves on, because ${work.title} has not ended within ${workWaitMsDefault} ms of real time. It may be waiting for a fake timer. Set workWaitMs: higher for slow work, lower for work that hangs.`,
        );
    }
  }
}
