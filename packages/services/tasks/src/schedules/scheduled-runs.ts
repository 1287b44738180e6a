import { BusyError, type Clock, type Host, type Random, StoppedError, TimeoutError } from "@coterie/host";
import { type Queue, type Queues, reasonOf } from "@coterie/queue";
import { drawKey } from "@coterie/service-blocks/internal";
import { CronTimes } from "../schedule.ts";
import type { TaskMessage } from "../stored-tasks.ts";
import { endSend, startSend, withTrace } from "../task-spans.ts";
import { Turns } from "../turns.ts";
import { type Declaration, titleOf, zoneOf } from "./declaration.ts";
import { type Due, DueRuns } from "./due-runs.ts";
import { fingerprintOf } from "./identity.ts";
import { type LastRun, ScheduleRecords, skewMsMax } from "./records.ts";
import { type Timed, Timetable } from "./timetable.ts";

/** What the schedules of a process, or those of a scheduler, share. */
export interface ScheduleParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly queues: Queues;
  readonly records: ScheduleRecords;
  readonly turns: Turns;
  readonly timetable: Timetable;
  readonly due: DueRuns;
  readonly warn: (text: () => string) => void;
  /** The first schedule of this process with the same name and pattern, and without an `id`. */
  readonly firstLike: (declaration: Declaration) => ScheduledRuns | undefined;
  /** For stored schedules. If this node stops firing one, another node continues. */
  readonly stored?: {
    /** Resolves once the schedules that were changed or removed before the call have stopped. */
    readonly confirm: () => Promise<void>;
    readonly onAdvance: () => void;
  };
}

/** How many schedules start, or begin to add a run, in one turn of the event loop. */
export const runsPerTurn = 50;
const warningsPerMinute = 10;

export function scheduleParts(
  { clock, random }: Host,
  queues: Queues,
  warn: (text: string) => void,
  own: Pick<ScheduleParts, "firstLike" | "stored">,
): ScheduleParts {
  return {
    clock,
    random,
    queues,
    records: new ScheduleRecords(clock, queues),
    turns: new Turns(clock, runsPerTurn),
    timetable: new Timetable(clock),
    due: new DueRuns(),
    warn: limitWarnings(clock, warn),
    ...own,
  };
}

/** Several processes add each run, so its id must outlast its job, whatever the queue's `rememberMs`. */
const runIdMs = 600_000;
/** A run that is at most this late is added, whatever the queue's `rememberMs`. */
const lateMsMin = 60_000;
/** A run that is later than this follows a gap: the processes were down, or a clock has jumped. */
const gapMs = 5_000;
const retryMs = 1_000;
const catchUpMax = { latest: 1, all: 1_000 } as const;
/** The queue's limit for an id, less the other parts of a shared id. */
const patternLengthMax = 224;

/** Adds the jobs of one schedule, in order. Every process that fires the schedule does so, with the same ids. */
export class ScheduledRuns implements Timed, Due {
  readonly declaration: Declaration;
  readonly times: CronTimes;
  /** The same in all processes that declare this schedule. */
  readonly identity: string;
  nextAt: number = Number.POSITIVE_INFINITY;
  place = -1;
  number = 0;
  isStopped = false;
  readonly #parts: ScheduleParts;
  readonly #declaredAt: number;
  /** The earliest run that has not been added. With `catchUp`: the time from which the records must be checked. */
  #due: number | undefined;
  /** The latest time of the pattern that was due. */
  #last: number = Number.NEGATIVE_INFINITY;
  /** This process has no runs to add up to this time. */
  #reached: number;
  /** What `ownerOf` has answered for this schedule. */
  #isOwner: boolean | undefined;
  #firstDeclaredAt: number | undefined;
  #hasWarnedOfWait = false;
  #hasWarnedOfError = false;
  #endPause: (() => void) | undefined;

  /** Adds the runs after the time `since`. Throws `OptionError`. */
  constructor(parts: ScheduleParts, declaration: Declaration, identity: string, since?: number) {
    const wall = parts.clock.wall();
    this.#parts = parts;
    this.declaration = declaration;
    this.times = new CronTimes(declaration.pattern, zoneOf(declaration));
    this.identity = identity;
    this.#declaredAt = this.#reached = Math.min(since ?? wall, wall);
    this.#due = declaration.catchUp === "none" ? this.times.after(this.#reached) : this.#reached;
    if (this.#due !== undefined && this.#due <= wall) parts.due.add(this);
    else this.#waitFrom(wall);
  }

  /** Without `catchUp`: no run up to this time is left to add. `wall` is the present time. */
  doneUntil(wall: number): number {
    return Math.min((this.#due ?? this.nextAt) - 1, Math.max(this.#reached, wall));
  }

  #waitFrom(time: number): void {
    this.#due = undefined;
    if (this.isStopped) this.nextAt = this.times.after(time) ?? Number.POSITIVE_INFINITY;
    else this.#parts.timetable.add(this, time);
  }

  onDue(at: number): void {
    // A clock that was set back reaches the same time again.
    if (at === this.#last) return this.#waitFrom(at);
    if (at < this.#reached) this.#onSetBack(at);
    this.#due = this.#last = at;
    this.#parts.due.add(this);
  }

  #onSetBack(at: number): void {
    if (at < this.#reached - gapMs)
      this.#warn(
        `had reached ${iso(this.#reached)} when the clock was set back to ${iso(at)}. It continues, but may skip runs that it has already added.`,
      );
    this.#reached = at - 1;
  }

  async attempt(): Promise<boolean> {
    const { turns, stored } = this.#parts;
    const { catchUp } = this.declaration;
    try {
      await turns.take();
      // After an election, many schedules get their confirmation together.
      if (stored && !this.isStopped) await stored.confirm().then(() => turns.take());
      if (stored && this.isStopped) return false;
      const reached = await (catchUp === "none" ? this.#addIfRecent(this.#due!) : this.#catchUp(catchUp));
      // Many puts are confirmed together.
      await turns.take();
      this.#advance(reached);
    } catch (error) {
      await this.#pauseAfter(error);
    }
    if (this.isStopped) this.giveUp();
    return this.#due !== undefined && !this.isStopped;
  }

  #advance(reached: number): void {
    this.#reached = reached;
    this.#hasWarnedOfError = false;
    if (this.declaration.catchUp === "none") this.#parts.stored?.onAdvance();
    const next = this.times.after(reached);
    const wall = this.#wall();
    if (next !== undefined && next <= wall) this.#due = this.#last = next;
    else this.#waitFrom(wall);
  }

  async #pauseAfter(error: unknown): Promise<void> {
    const { clock } = this.#parts;
    if (error instanceof StoppedError) this.stop();
    else if (!(this.#hasWarnedOfError || error instanceof TimeoutError || error instanceof BusyError)) {
      this.#hasWarnedOfError = true;
      this.#warn(`cannot add its job, and keeps trying: ${reasonOf(error)}`);
    }
    if (this.isStopped) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#endPause = resolve;
    await promise.then(clock.wake(clock.now() + retryMs, resolve));
    this.#endPause = undefined;
  }

  /** Reports the run that a stopped schedule has not added. */
  giveUp(): void {
    const due = this.#due;
    if (due === undefined || this.declaration.catchUp !== "none" || this.#parts.stored) return;
    this.#parts.warn(
      () =>
        `The ${titleOf(this.declaration)} was stopped before its run of ${iso(due)} was stored. ${lostAdvice}`,
    );
  }

  /** The clock may jump while a run is being added. Throws while that jump is in doubt, so that the run is tried again later. */
  #wall(): number {
    if (this.#parts.timetable.isInDoubt()) throw new TimeoutError("The clock has jumped.");
    return this.#parts.clock.wall();
  }

  /** Skips runs whose ids the queue may have forgotten: other processes may have added them. Returns the time reached. */
  async #addIfRecent(at: number): Promise<number> {
    const { queues } = this.#parts;
    const queue = await queues.open<TaskMessage<unknown>>(this.declaration.name);
    const id = await this.#idOf(at);
    if (this.#wall() - at > lateMsMin) {
      const { rememberMs } = await queue.options({ consistency: "stale" });
      const oldest = this.#wall() - Math.max(lateMsMin, (rememberMs || runIdMs) / 2);
      if (at < oldest) {
        this.#warn(
          `has skipped its runs from ${iso(at)} to ${iso(oldest)} in this process. The process had no majority, was suspended, or its clock was set forward. ${lostAdvice}`,
        );
        return oldest;
      }
    }
    await this.#add(queue, id, {});
    return at;
  }

  /** Adds the runs since the last recorded run of any process. Returns the time reached. */
  async #catchUp(catchUp: keyof typeof catchUpMax): Promise<number> {
    const { queues, records, turns } = this.#parts;
    const queue = await queues.open<TaskMessage<unknown>>(this.declaration.name);
    const record = await records.lastRunOf(this.identity);
    let last = await this.#catchUpFrom(record);
    // Thousands of schedules may have shared the read.
    await turns.take();
    const now = this.#wall();
    const isGap = now - (this.times.after(last) ?? now) > gapMs;
    const steadySince = isGap ? now : (record?.steadySince ?? last);
    const runs = this.times.between(last, now, catchUpMax[catchUp]);
    if (catchUp === "all" && runs.length > 0 && runs[0] !== this.times.after(last))
      this.#warn(`catches up on its last ${runs.length} runs, and skips those before ${iso(runs[0]!)}.`);
    for (const at of runs) {
      if (this.isStopped) break;
      if (at <= last) continue;
      await this.#add(queue, await this.#idOf(at), { scheduledAt: new Date(at) });
      await records.recordRun(this.#recordOf(at, steadySince));
      // Other processes may be further by now.
      last = (await records.lastRunOf(this.identity))?.at ?? at;
    }
    if (last > now + skewMsMax && !this.#hasWarnedOfWait)
      this.#warn(
        `has already added its runs up to ${iso(last)}, and waits for that time. Check the clocks of all processes.`,
      );
    this.#hasWarnedOfWait = last > now + skewMsMax;
    return now;
  }

  /**
   * The time of the last recorded run. A changed pattern starts when it was first declared instead, unless the previous pattern
   * had missed a run by then.
   */
  async #catchUpFrom(last: LastRun | undefined): Promise<number> {
    const { records } = this.#parts;
    const { id, pattern, timeZone } = this.declaration;
    const reached = this.#reached;
    if (last === undefined) await records.recordStart(this.#recordOf(reached, reached));
    if (id === undefined) return last?.at ?? reached;
    this.#firstDeclaredAt ??= Number(
      (await records.ownerOf(fingerprintOf([this.identity, pattern, timeZone]), String(this.#declaredAt))) ??
        0,
    );
    if (last === undefined) return reached;
    // The clock may have been ahead at the declaration.
    const since = Math.min(this.#firstDeclaredAt, this.#declaredAt, reached);
    return since <= last.at || mayHaveMissedRun(last, since) ? last.at : since;
  }

  #recordOf(at: number, steadySince: number): LastRun {
    const { pattern } = this.declaration;
    const timeZone = zoneOf(this.declaration);
    return { schedule: this.identity, at, pattern, timeZone, steadySince };
  }

  async #add(queue: Queue<TaskMessage<unknown>>, id: string, about: { scheduledAt?: Date }): Promise<void> {
    const { input, overlap, priority, ttlMs, tags, key: given } = this.declaration;
    const key = given ?? (overlap === "allow" ? undefined : `every ${this.identity}`);
    if (overlap === "skip" && (await queue.list({ key, limit: 1 })).messages.length > 0) return;
    const rememberMs = Math.max(runIdMs, (await queue.options({ consistency: "stale" })).rememberMs);
    const span = startSend(queue.name, null);
    const body = withTrace({ input, idempotencyKey: drawKey(this.#parts.random), ...about }, span?.context);
    await endSend(span, queue.put(body, { id, key, priority, ttlMs, tags, rememberMs, keep: true }));
  }

  /**
   * Earlier releases build the id from the pattern and the time alone. One schedule for each name and pattern keeps this id, so
   * that its jobs are added once while processes of both releases run.
   */
  async #idOf(at: number): Promise<string> {
    const { records, firstLike } = this.#parts;
    const { name, pattern, id } = this.declaration;
    if (this.#isOwner === undefined && id === undefined && pattern.length <= patternLengthMax) {
      const proposed = (firstLike(this.declaration) ?? this).identity;
      this.#isOwner = (await records.ownerOf(fingerprintOf([name, pattern]), proposed)) === this.identity;
    }
    return `every ${this.#isOwner ? pattern : this.identity} ${iso(at)}`;
  }

  #warn(what: string): void {
    this.#parts.warn(() => `The ${titleOf(this.declaration)} ${what}`);
  }

  /** A job that is being added may still be stored. */
  stop(): void {
    this.isStopped = true;
    this.#parts.timetable.delete(this);
    this.#endPause?.();
  }
}

const lostAdvice =
  "Unless another process has added a run, the run is lost. To add missed runs, pass catchUp to every.";

/** Whether the pattern of the record has a time after the record, up to `until`. True if the pattern is unknown. */
function mayHaveMissedRun({ at, pattern, timeZone }: LastRun, until: number): boolean {
  if (pattern === undefined) return true;
  try {
    return (new CronTimes(pattern, timeZone).after(at) ?? Number.POSITIVE_INFINITY) <= until;
  } catch {
    // Another version of Node.js may know other time zones.
    return true;
  }
}

function iso(time: number): string {
  return new Date(time).toISOString();
}

/** Limits the warnings about runs, because thousands of schedules may have the same problem. */
function limitWarnings(clock: Clock, warn: (text: string) => void): (text: () => string) => void {
  let since = Number.NEGATIVE_INFINITY;
  let count = 0;
  return (text) => {
    if (clock.now() - since > 60_000) [since, count] = [clock.now(), 0];
    if (++count < warningsPerMinute) warn(text());
    else if (count === warningsPerMinute)
      warn(`${text()} Further warnings about schedules are left out for a minute.`);
  };
}
