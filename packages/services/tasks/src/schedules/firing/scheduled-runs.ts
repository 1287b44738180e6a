import { BusyError, type Random, StoppedError, TimeoutError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { type MessageInfo, type Queue, type Queues, reasonOf } from "@coterie/queue";
import { stale } from "../../queues/queue-tail.ts";
import type { Turns } from "../../turns.ts";
import { CronTimes } from "../cron/cron-times.ts";
import { dayMs } from "../cron/plain-pattern.ts";
import { type Declaration, titleOf, zoneOf } from "../declaration.ts";
import { areApart, sharing, timeAfter } from "../edits.ts";
import { fingerprintOf } from "../identity.ts";
import { firstOf, type Previous, type Stored } from "../records/record-kinds.ts";
import { type LastRun, type ScheduleRecords, skewMsMax } from "../records/records.ts";
import type { StoredSchedules } from "../records/stored-schedules.ts";
import type { ScheduleStates } from "../schedule-states.ts";
import type { Due, DueRuns } from "./due-runs.ts";
import { addJob, keyOfJobs } from "./scheduled-job.ts";
import type { Timed, Timetable } from "./timetable.ts";

/** What the schedules of a scheduler share. */
export interface ScheduleParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly queues: Queues;
  readonly records: ScheduleRecords;
  readonly turns: Turns;
  readonly timetable: Timetable;
  readonly due: DueRuns;
  readonly warn: (text: () => string) => void;
  readonly stored: StoredSchedules;
  readonly states: ScheduleStates;
  /** Resolves once the schedules that were changed or removed before the call have stopped. */
  readonly confirm: () => Promise<void>;
}

/** How many schedules start, or begin to add a run, in one turn of the event loop. */
export const runsPerTurn = 50;
const warningsPerMinute = 10;

/** Several processes add each run, so its id must outlast its job, whatever the queue's `rememberMs`. */
const runIdMs = 600_000;
/** A run that is at most this late is added, whatever the queue's `rememberMs`. */
const lateMsMin = 60_000;
/** By default, finished jobs are kept for this long. */
const lateMsMax = 7 * dayMs;
/** A run that is later than this follows a gap: the processes were down, or a clock has jumped. */
const gapMs = 5_000;
/** How long the jobs of a schedule that no process declares may wait for a worker before it adds no more. */
const unservedMs = 3_600_000;
const retryMs = 1_000;
/** How long a process may take to declare its schedules. */
const declaringMs = 2_000;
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
  #startedAt: number;
  /** The earliest run that has not been added. With `catchUp`: the time from which the records must be checked. */
  #due: number | undefined;
  /** The latest time of the pattern that was due. */
  #last: number = Number.NEGATIVE_INFINITY;
  /** This process has no runs to add up to this time. */
  #reached: number;
  /** What `ownerOf` has answered for this schedule. */
  #isOwner: boolean | undefined;
  readonly #previous: Previous | undefined;
  /** The runs that the previous version has missed, until they are added. */
  readonly #missed: number[] | undefined;
  #hasWaited = false;
  #isReplaced = false;
  #hasWarnedOfWait = false;
  #hasWarnedOfError = false;
  #endPause: (() => void) | undefined;

  /** Adds the runs after the time `since`. Throws `OptionError`. */
  constructor(
    parts: ScheduleParts,
    declaration: Declaration,
    identity: string,
    since: number,
    previous?: Previous,
  ) {
    const wall = parts.clock.wall();
    this.#parts = parts;
    this.declaration = declaration;
    this.times = new CronTimes(declaration.pattern, zoneOf(declaration));
    this.identity = identity;
    this.#declaredAt = this.#reached = Math.min(since, wall);
    this.#due = declaration.catchUp === "none" ? this.times.after(this.#reached) : this.#reached;
    this.#startedAt = wall;
    this.#previous = previous;
    this.#missed = previous?.missed.filter((at) => at > (parts.states.progressOf(identity)?.at ?? 0));
    this.#due = this.#missed?.[0] ?? this.#due;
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
    this.#reached = this.#startedAt = at - 1;
  }

  async attempt(): Promise<boolean> {
    const { turns, confirm } = this.#parts;
    const { catchUp } = this.declaration;
    try {
      await turns.take();
      await this.#awaitDeclarations();
      // After an election, many schedules get their confirmation together.
      if (!this.#isReplaced) await confirm().then(() => turns.take());
      if (this.#isReplaced) return false;
      const reached = await (catchUp === "none" ? this.#addNext() : this.#catchUp(catchUp));
      // Many puts are confirmed together.
      await turns.take();
      this.#advance(reached);
    } catch (error) {
      await this.#pauseAfter(error);
    }
    if (this.isStopped) this.giveUp();
    return this.#due !== undefined && !this.isStopped;
  }

  /** A starting process may be about to declare a replaced schedule again. That decides which runs are missing. */
  async #awaitDeclarations(): Promise<void> {
    if (this.#hasWaited || this.#due! > this.#startedAt) return;
    this.#hasWaited = true;
    const isOwn = (this.#previous ?? this).identity === this.identity;
    if (!(isOwn && this.#parts.stored.current(this.identity))) await this.#pause(declaringMs);
  }

  /** False if an earlier version has turned out to be a schedule of its own. */
  #replaces({ identity }: Previous): boolean {
    const [own, old] = [this.#parts.stored.all.get(this.identity), this.#parts.stored.current(identity)];
    if (!old || old === own) return true;
    return !!own?.body.beside && this.#parts.stored.siblingsOf(own.body).includes(old) && !areApart(own, old);
  }

  #advance(reached: number): void {
    this.#reached = reached;
    this.#hasWarnedOfError = false;
    const next = this.#missed?.[0] ?? this.times.after(reached);
    const wall = this.#wall();
    if (next !== undefined && next <= wall) this.#due = this.#last = next;
    else this.#waitFrom(wall);
  }

  async #pauseAfter(error: unknown): Promise<void> {
    if (error instanceof StoppedError) this.stop(false);
    else if (!(this.#hasWarnedOfError || error instanceof TimeoutError || error instanceof BusyError)) {
      this.#hasWarnedOfError = true;
      this.#warn(`cannot add its job, and keeps trying: ${reasonOf(error)}`);
    }
    await this.#pause(retryMs);
  }

  async #pause(ms: number): Promise<void> {
    const { clock } = this.#parts;
    if (this.isStopped) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#endPause = resolve;
    await promise.then(clock.wake(clock.now() + ms, resolve));
    this.#endPause = undefined;
  }

  /** Reports the run that a stopped schedule has not added. */
  giveUp(): void {
    const due = this.#due;
    const isHeld = this.#parts.stored.all.get(this.identity)?.body.kind === "held";
    if (due === undefined || this.declaration.catchUp !== "none" || this.#isReplaced || !isHeld) return;
    this.#parts.warn(
      () =>
        `The ${titleOf(this.declaration)} was stopped before its run of ${iso(due)} was stored. ${this.declaration.addsLate ? "Another process, or the next start, adds it." : lostAdvice}`,
    );
  }

  /** The clock may jump while a run is being added. Throws while that jump is in doubt, so that the run is tried again later. */
  #wall(): number {
    if (this.#parts.timetable.isInDoubt()) throw new TimeoutError("The clock has jumped.");
    return this.#parts.clock.wall();
  }

  /** Returns the time reached. */
  async #addNext(): Promise<number> {
    const missed = this.#missed;
    if (!missed?.length) return this.#addIfRecent(this.#due!);
    const reached = this.#replaces(this.#previous!) ? await this.#addIfRecent(missed[0]!) : Infinity;
    while (missed.length > 0 && missed[0]! <= reached) missed.shift();
    return this.#reached;
  }

  /**
   * Skips runs whose ids the queue may have forgotten: other processes may have added them. For the latest run, the kept jobs
   * show whether one has. Returns the time reached.
   */
  async #addIfRecent(at: number): Promise<number> {
    const { queues, states } = this.#parts;
    const { name, addsLate } = this.declaration;
    const queue = await queues.open(name);
    const id = await this.#idOf(at);
    if (this.#wall() - at > lateMsMin) {
      const { rememberMs } = await queue.options(stale);
      const wall = this.#wall();
      const oldest = wall - Math.max(lateMsMin, (rememberMs || runIdMs) / 2);
      if (at < oldest) {
        const done = states.progressOf(this.identity)?.at ?? -Infinity;
        if (at <= done && done <= wall) return done;
        const latest = this.#missed?.at(-1) ?? this.times.between(at, wall, 1)[0] ?? at;
        const until = addsLate && wall - latest < lateMsMax ? Math.min(oldest, latest - 1) : oldest;
        if (at <= until) {
          this.#warn(
            `has skipped its runs from ${iso(at)} to ${iso(until)} in this process. The process was down, had no majority, or its clock was set forward. ${lostAdvice}`,
          );
          return until;
        }
        if (await queues.history.find(name, id)) return at;
      }
    }
    await this.#add(queue, id, at);
    return at;
  }

  /** Adds the runs since the last recorded run of any process. Returns the time reached. */
  async #catchUp(catchUp: keyof typeof catchUpMax): Promise<number> {
    const { queues, records, turns } = this.#parts;
    const queue = await queues.open<unknown>(this.declaration.name);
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
      await this.#add(queue, await this.#idOf(at), at);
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
   * The time of the last recorded run. A changed pattern starts at its declaration instead, unless the previous pattern
   * had missed a run by then.
   */
  async #catchUpFrom(own: LastRun | undefined): Promise<number> {
    const { records } = this.#parts;
    // If all records are from the future, it is unknown which runs were added.
    const reached =
      !own && records.knows(this.identity) ? Math.max(this.#reached, this.#startedAt) : this.#reached;
    const other = this.#previous && (await records.lastRunOf(this.#previous.identity));
    // The other version may go on. Only its runs before this one's declaration count.
    const taken = other && { ...other, at: Math.min(other.at, this.#declaredAt) };
    const last = taken && taken.at > (own?.at ?? 0) && this.#replaces(this.#previous!) ? taken : own;
    if (last === undefined) await records.recordStart(this.#recordOf(reached, reached));
    if (last === undefined) return reached;
    // The clock may have been ahead at the declaration.
    const since = Math.min(this.#declaredAt, reached);
    const { at, pattern, timeZone } = last;
    return since > at && pattern !== undefined && timeAfter({ pattern, timeZone }, at) > since ? since : at;
  }

  #recordOf(at: number, steadySince: number): LastRun {
    const { pattern } = this.declaration;
    const timeZone = zoneOf(this.declaration);
    return { schedule: this.identity, at, pattern, timeZone, steadySince };
  }

  async #add(queue: Queue<unknown>, id: string, at: number): Promise<void> {
    const { clock, random, states } = this.#parts;
    // The queue may have forgotten the id under which a sibling has added this run.
    for (const one of this.#sharing(this.identity, at)) {
      const last =
        one.body.identity === this.identity ? undefined : states.progressOf(one.body.identity)?.lastRun;
      if (last?.at === at) return states.onRun(this.identity, at, last.job);
      if (last && one.body.declaration.catchUp === "all" && firstOf(one).at < at && at < last.at) return;
    }
    const blocking = await this.#blockingJob(queue);
    // Another process may have added this very run.
    if (blocking) return states.onRun(this.identity, at, blocking.customId === id ? blocking.id : undefined);
    const rememberMs = Math.max(runIdMs, (await queue.options(stale)).rememberMs);
    const isMadeUp = at <= this.#startedAt || clock.wall() - at > gapMs;
    states.onRun(this.identity, at, await addJob(queue, random, this, { at, id, rememberMs }, isMadeUp));
  }

  /** The unfinished job because of which a run is skipped. Without its code and its workers, a schedule piles up no jobs. */
  async #blockingJob(queue: Queue<unknown>): Promise<MessageInfo | undefined> {
    const { queues, stored, states } = this.#parts;
    const { overlap, catchUp, needsCode } = this.declaration;
    if (overlap === "skip") return (await queue.list({ key: keyOfJobs(this), limit: 1 })).messages[0];
    const [record, last] = [stored.current(this.identity), states.progressOf(this.identity)?.lastRun];
    if (record?.body.kind !== "schedule" || catchUp === "all" || !last) return undefined;
    if (!needsCode || states.undeclaredSince(record) === undefined) return undefined;
    const { consumers, held, isPaused, oldestAgeMs = 0 } = await queue.counts(stale);
    if (consumers + held > 0 || isPaused || oldestAgeMs < unservedMs) return undefined;
    const job = await queues.inspect(last.job, stale);
    return job?.queue === queue.name ? job : undefined;
  }

  /**
   * Stored runs have ids made of the pattern and the time alone. One schedule for each name and pattern keeps this form,
   * because a run with another id would be added twice.
   */
  async #idOf(at: number): Promise<string> {
    const old = this.#previous;
    const previous =
      old && this.#replaces(old) && (at <= old.until || old.missed.includes(at)) ? old : undefined;
    const oldest = this.#sharing((previous ?? this).identity, at)[0]?.body;
    const { pattern, id } = oldest?.declaration ?? previous ?? this.declaration;
    const { identity } = oldest ?? previous ?? this;
    let isOwner = identity === this.identity ? this.#isOwner : undefined;
    isOwner ??=
      id === undefined &&
      pattern.length <= patternLengthMax &&
      (await this.#parts.records.ownerOf(fingerprintOf([this.declaration.name, pattern]), identity)) ===
        identity;
    if (identity === this.identity) this.#isOwner = isOwner;
    return `every ${isOwner ? pattern : identity} ${iso(at)}`;
  }

  #sharing(identity: string, at: number): Stored[] {
    const { stored } = this.#parts;
    const own = stored.all.get(identity);
    if (!own || own.body.declaration.id !== undefined) return [];
    const others = stored.siblingsOf(own.body).filter((one) => !stored.wasAway(one, at));
    return sharing(own, others, at);
  }

  #warn(what: string): void {
    this.#parts.warn(() => `The ${titleOf(this.declaration)} ${what}`);
  }

  /** A job that is being added may still be stored. Unless the schedule `isReplaced`, a run that is due gets one more attempt. */
  stop(isReplaced = true): void {
    if (!this.isStopped) this.#isReplaced = isReplaced;
    this.isStopped = true;
    const { clock, timetable } = this.#parts;
    const isDue = !isReplaced && this.place >= 0 && this.nextAt <= clock.wall() && !timetable.isInDoubt();
    timetable.delete(this);
    if (isDue) this.onDue(this.nextAt);
    this.#endPause?.();
  }
}

const lostAdvice =
  "Unless another process has added a run, the run is lost. To add missed runs, pass catchUp to every.";

function iso(time: number): string {
  return new Date(time).toISOString();
}

/** Limits the warnings about runs, because thousands of schedules may have the same problem. */
export function limitWarnings(clock: Clock, warn: (text: string) => void): (text: () => string) => void {
  let since = Number.NEGATIVE_INFINITY;
  let count = 0;
  return (text) => {
    if (clock.now() - since > 60_000) [since, count] = [clock.now(), 0];
    if (++count < warningsPerMinute) warn(text());
    else if (count === warningsPerMinute)
      warn(`${text()} Further warnings about schedules are left out for a minute.`);
  };
}
