import {
  describeError,
  endsWithin,
  messagesOf,
  StoppedError,
  TimeoutError,
  type Waiting,
  withoutContext,
} from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { StoreLimitError } from "@coterie/store";
import { isFullError } from "@coterie/store/internal/face";
import { accessors } from "../../core/accessors.ts";
import type { Effect, Request, Verdict } from "../../core/calls/messages.ts";
import { errorOf, failed, isFailure, type Outcome, returned, threw } from "../../core/calls/outcome.ts";
import type { ObjectKeys } from "../../core/keys.ts";
import { awaitsEnd, onlyReplays, type Runtime, resumeMethod } from "../../core/runtime.ts";
import { type Commit, sweepMax } from "../../core/storage/draft.ts";
import { alarmDue, dueAt, parked, postponed } from "../../core/storage/record.ts";
import { shareOf } from "../../core/storage/reserve-shares.ts";
import type { ObjectType } from "../../core/types.ts";
import { ObjectVersionError, OutcomeUnknownError, UnknownMethodError } from "../../errors.ts";
import { objectsTable } from "../../options.ts";
import { noMethodText } from "../calls/call-errors.ts";
import { endWithOutcome } from "../calls/call-spans.ts";
import type { Caller } from "../calls/caller.ts";
import type { Parts } from "../parts.ts";
import type { Handover } from "../placement/handover.ts";
import type { Ownership } from "../placement/registry.ts";
import type { Quarantine } from "../quarantine.ts";
import { refusableUntil, verdictOf } from "../storage/commit-failures.ts";
import type { Removals } from "../storage/removals.ts";
import { StoredObject, startsRun } from "../storage/stored-object.ts";
import { BackgroundWork } from "./background-work.ts";
import { EndWaiters } from "./end-waiters.ts";
import { resume } from "./resume.ts";
import { type Ending, settle } from "./settle.ts";
import { resultsWithoutChange } from "./stored-results.ts";
import { Turn, type TurnParts } from "./turn.ts";

/** A call, or without a request the work that is due by the clock. */
export interface Job {
  readonly request: Request | undefined;
  /** The version for which this node was selected. */
  readonly version: number;
  readonly deadline: number;
  /** The call of a method must have begun by this time. */
  readonly startBy?: number | undefined;
  /** Set if too many attempts of the alarm were lost. */
  readonly lostAttempts?: number | undefined;
  readonly respond: (verdict: Verdict) => void;
  isWithdrawn?: boolean;
}

export interface ActivationParts extends Parts {
  readonly caller: Caller;
  readonly registry: Ownership;
  readonly committer: {
    commit(keys: ObjectKeys, commit: Commit, calls: Finished[], until?: number): Promise<number | undefined>;
  };
  readonly removals: Removals;
  readonly handover: Handover;
  readonly quarantine: Quarantine;
  /** The methods that are running, by a number from `nextNumber`. */
  readonly running: Waiting<Ending>;
  readonly nextNumber: () => number;
  /** Called when a commit has set the time at which an object must wake. */
  readonly onDue: (type: string, at: number) => void;
  readonly onIdle: (activation: Activation) => void;
}

/** A job that has run, and waits for the commit. */
interface Finished {
  readonly job: Job;
  readonly outcome: Outcome;
  readonly turn?: Turn | undefined;
  /** Whether the call has added nothing to the commit. */
  readonly isRead?: boolean;
  /** Whether the call has changed nothing, but stores something for its repeats. A full store should accept that. */
  readonly isNote?: boolean;
  readonly effect?: Effect | undefined;
}

const withReserve = ({ job, ...rest }: Finished): Finished => ({
  ...rest,
  job: { ...job, request: { ...job.request!, usesReserve: true } },
});

/** Earlier calls wait this long for a method that has not ended, before they are committed without it. */
const patienceMs = 2;

/** An object that is awake on this node. It runs its jobs one after another, and commits those that have waited together. */
export class Activation {
  readonly keys: ObjectKeys;
  idleSince = 0;
  isBusy = false;
  /** Further calls are unlikely: a run has completed and its waiting callers have the result, or only a check has woken it. */
  isDone = false;
  readonly #parts: ActivationParts;
  readonly #type: ObjectType;
  readonly #turnParts: TurnParts;
  readonly #background: BackgroundWork;
  #queue: Job[] = [];
  /** The job whose method has returned a promise that has not settled. */
  #running: { readonly job: Job; readonly number: number } | undefined;
  #finished: Finished[] = [];
  /** Undefined until the record is read, and whenever it may be out of date. */
  #stored: StoredObject | undefined;
  #hasRead = false;
  #memory: Map<unknown, unknown> | undefined;
  #waiters: EndWaiters<Job> | undefined;
  /** How many waiters have joined the queue to share the commit that ends the run. */
  #joined = 0;
  #version = 0;
  /** How many entries of a list the next commit may remove. */
  #sweeps: number = sweepMax;

  constructor(parts: ActivationParts, keys: ObjectKeys) {
    this.#parts = parts;
    this.keys = keys;
    this.#type = parts.types.get(keys.type)!;
    this.#background = new BackgroundWork(parts, keys, () => this.#onIdle());
    this.#turnParts = {
      parts,
      type: this.#type,
      isRun: () => parts.registry.placement.isWorkflow(keys.type),
      memory: () => (this.#memory ??= new Map()),
      earlierRuns: (id) => this.#stored?.earlierRuns(id),
      runtime: (own) => this.#runtime(own),
    };
  }

  get size(): number {
    return this.#queue.length;
  }

  get hasWork(): boolean {
    return this.#background.size > 0;
  }

  get isIdle(): boolean {
    return !this.isBusy && !this.hasWork;
  }

  get isOwned(): boolean {
    return this.#parts.registry.owns(this.keys.type, this.keys.name, this.#version);
  }

  get isHome(): boolean {
    return this.#parts.registry.isHome(this.keys.type, this.keys.name, this.#version);
  }

  /** An object that waits to move takes jobs only while its background work runs, which may need them. */
  takes(version: number): boolean {
    const { registry } = this.#parts;
    const { type, name } = this.keys;
    return this.hasWork ? registry.owns(type, name, version) : registry.takes(type, name, version);
  }

  add(job: Job): void {
    const { request } = job;
    const isUnused = this.isDone || !(this.#hasRead || this.isBusy);
    this.isDone =
      isUnused && !!this.#type.workflow && !!request && onlyReplays(request.method, request.values);
    if (request && !request.isRetry && !this.isIdle && awaitsEnd(request.method, request.values)) {
      this.#waiters ??= new EndWaiters(this.#parts.host.clock, (held) => this.#enqueue(held));
      if (this.#waiters.hold(job)) return;
    }
    this.#enqueue(job);
  }

  #onIdle(): void {
    if (this.isIdle) this.#waiters?.releaseAll();
    this.#parts.onIdle(this);
  }

  #enqueue(job: Job): void {
    this.#queue.push(job);
    if (this.isBusy) return;
    this.isBusy = true;
    if (!this.hasWork) this.#version = job.version;
    // The method must not run within its caller's stack. The loop also runs the jobs of later callers.
    Promise.resolve()
      .then(() => withoutContext(() => this.#work()))
      .catch((error: Error) => this.#parts.host.fail(error));
  }

  /** Rejects the job if it still waits at `startBy`. Returns a function that ends the watch. */
  watchStart(job: Job): Cancel {
    return this.#parts.host.clock.wake(job.startBy!, () => this.#rejectWaiting(job));
  }

  /** Ends a job without effect, unless its method has returned. */
  withdraw(job: Job): void {
    job.isWithdrawn = true;
    if (this.#running?.job === job) this.#parts.running.refuse(this.#running.number, this.#tooLate(job));
    else this.#rejectWaiting(job);
  }

  #rejectWaiting(job: Job): void {
    const index = this.#queue.indexOf(job);
    if (index < 0) return;
    this.#queue.splice(index, 1);
    job.respond({ kind: "rejected", outcome: failed(this.#tooLate(job)) });
  }

  #tooLate({ request, isWithdrawn }: Job): TimeoutError {
    const call = `The call of ${request!.method} on ${this.keys.type}/${this.keys.name}`;
    return new TimeoutError(
      isWithdrawn
        ? `${call} was withdrawn, because its caller has failed.`
        : `${call} could not begin in the time that ${request!.chain.at(-1)} had left, and changed nothing. Do the two objects wait for each other?`,
    );
  }

  abortWorks(reason: string, Reason: typeof StoppedError = StoppedError): void {
    this.#memory = undefined;
    if (this.hasWork) this.#background.abort(new Reason(reason));
  }

  async #work(): Promise<void> {
    while (this.#queue.length > 0) {
      // Later jobs go into the next commit, so a steady stream of calls cannot delay this one.
      for (
        let left = this.#queue.length;
        left > 0 && this.#queue.length > 0 && !this.#stored?.draft.isFull;
        left--
      ) {
        const job = this.#queue.shift()!;
        const now = this.#now;
        if (!this.#mayRun(job)) continue;
        const needsRead = this.#stored?.needsPreparing(job.request, now) ?? true;
        if (needsRead && !((await this.#read(job, now)) && this.#mayRun(job))) continue;
        const running = this.#run(job, this.#stored!, now);
        if (running) await running;
        left += this.#joined;
        this.#joined = 0;
      }
      await this.#commit();
    }
    this.isBusy = false;
    this.#onIdle();
  }

  #mayRun(job: Job): boolean {
    const { version, deadline, startBy = deadline, isWithdrawn, respond } = job;
    const now = this.#parts.host.clock.now();
    if (now > deadline || !this.takes(version)) respond({ kind: "redirected", version });
    else if (now > startBy || isWithdrawn) respond({ kind: "rejected", outcome: failed(this.#tooLate(job)) });
    else return true;
    return false;
  }

  /** Reads what the job needs. If the job cannot run, responds to it and returns false. */
  async #read(job: Job, now: number): Promise<boolean> {
    try {
      if (this.#stored === undefined) {
        const isLikelyNew = !this.#hasRead && startsRun(this.#parts, job.request);
        this.#hasRead = true;
        const stored = await StoredObject.read(this.#parts, this.keys, isLikelyNew);
        const { version } = stored.draft.record;
        const { placement } = this.#parts.registry;
        const isOrphan = placement.isWorkflow(this.keys.type) && placement.newest(this.keys.type) < version;
        if (version > this.#type.version && !isOrphan) {
          this.abortWorks("A node with a newer version runs this object.");
          job.respond({ kind: "redirected", version });
          return false;
        }
        this.#stored = stored;
      }
      await this.#stored.prepare(job.request, now);
      return true;
    } catch (error) {
      job.respond(
        error instanceof ObjectVersionError
          ? { kind: "rejected", outcome: failed(error) }
          : { kind: "redirected", version: job.version },
      );
      return false;
    }
  }

  /** Returns a promise only if the method has to be awaited. */
  #run(job: Job, stored: StoredObject, now: number): Promise<void> | undefined {
    const { request } = job;
    if (!this.hasWork) this.#version = job.version;
    const known = request ? this.#withoutMethod(request, stored) : this.#withoutAlarm(job, stored, now);
    if (known !== undefined) {
      const effect = request && stored.effectOf(request, known, true);
      return void this.#finished.push({ job, outcome: known, effect });
    }
    const turn = new Turn(this.#turnParts, stored.draft, request);
    let ending: Ending;
    try {
      const value = turn.run(shareOf(request, this.keys.name, false), job.lostAttempts);
      if (typeof (value as PromiseLike<unknown> | null)?.then === "function")
        return this.#await(job, turn, Promise.resolve(value));
      ending = { value };
    } catch (error) {
      if (turn.calls?.areOpen) return this.#await(job, turn, Promise.reject(error));
      ending = { outcome: threw(error) };
    }
    return void this.#finish(job, turn, ending);
  }

  /** Returns the outcome of a call for which no method runs. */
  #withoutMethod(request: Request, stored: StoredObject): Outcome | undefined {
    const { type, name, method } = request;
    const recalled = stored.recallAttempt(request);
    if (typeof recalled === "string") return recalled;
    let outcome = recalled === null ? null : stored.recallId(request, this.#now);
    if (outcome === null) {
      const what = recalled === null ? "This call" : "The id of this call";
      return failed(
        new OutcomeUnknownError(
          `${what} is too old for ${type}/${name} to tell its result, so the method has not run again. Read the object to see whether the call took effect.`,
        ),
      );
    }
    if (!this.#type.methods.has(method))
      outcome ??= failed(new UnknownMethodError(noMethodText(type, method)));
    if (outcome !== undefined && request.isRetry) stored.draft.remember(request, outcome, this.#now);
    return outcome;
  }

  /** Returns an outcome if the alarm is not due, or is parked now. Otherwise a handler must run. */
  #withoutAlarm({ lostAttempts }: Job, stored: StoredObject, now: number): Outcome | undefined {
    const { draft } = stored;
    const due = alarmDue(draft.record);
    draft.hasEndedDue = true;
    if (due === null || due > now) stored.cleanUp(now);
    else if (lostAttempts === undefined || this.#type.workflow) return undefined;
    else {
      draft.record = parked(draft.record);
      this.#parts.warn(
        `parked alarm of ${this.keys.type}`,
        `The alarm of ${this.keys.type}/${this.keys.name} is parked, because its node has failed during ${lostAttempts} attempts. Check whether onAlarm crashes or blocks its process, then set the alarm again.`,
      );
    }
    return returned(0, "");
  }

  async #await(job: Job, turn: Turn, result: Promise<unknown>): Promise<void> {
    const { host, running, nextNumber, options } = this.#parts;
    const number = nextNumber();
    const what = `${job.request?.method ?? "onAlarm"} of ${this.keys.type}/${this.keys.name}`;
    const timedOut = (): Error =>
      new TimeoutError(
        `The method ${what} did not end within ${options.methodTimeoutMs} ms, and has not changed its object. Use object.background for long work.`,
      );
    this.#running = { job, number };
    const ended = running.wait(number, {}, options.methodTimeoutMs, { timedOut }).then(
      (ending) =>
        "outcome" in ending && turn.calls?.areOpen ? turn.withdrawCalls(true).then(() => ending) : ending,
      async (error: Error): Promise<Ending> => ({ outcome: failed(await turn.abandon(error)) }),
    );
    result.then(
      (value) => running.answer(number, { value }),
      (error) => running.answer(number, { outcome: threw(error) }),
    );
    // The jobs of a commit that fails go back into the queue, so this job is put behind them.
    const isValid =
      this.#finished.length === 0 ||
      (await endsWithin(host.clock, ended, { timeoutMs: patienceMs })) ||
      (await this.#commit(job));
    if (isValid) this.#finish(job, turn, await ended);
    else {
      turn.span?.end({ "coterie.outcome": "requeued" });
      running.refuse(
        number,
        new StoppedError("The method has seen changes that were not committed, and runs again."),
      );
    }
    this.#running = undefined;
  }

  #finish(job: Job, turn: Turn, ending: Ending): void {
    const { options, counters, warn } = this.#parts;
    const { request } = job;
    const stored = this.#stored!;
    const { draft } = stored;
    turn.end();
    if (turn.isDisturbed) turn.span?.end({ "coterie.outcome": "requeued" });
    if (turn.isDisturbed) return job.respond({ kind: "redirected", version: job.version });
    const [outcome, changes] = settle(turn, ending, request);
    if (turn.span) endWithOutcome(turn.span, outcome);
    if (turn.calls && !isFailure(outcome)) turn.calls.hasSucceeded = true;
    else if (turn.calls?.areOpen && "value" in ending) void turn.withdrawCalls(true);
    // A limit that the user has lowered also holds for streams.
    const isLowered = options.broadcastsKept < objectsTable.broadcastsKept.default!;
    if (changes)
      draft.apply(changes, options.broadcastsKept, this.#type.workflow !== undefined && !isLowered);
    if (request === undefined) {
      if (this.#type.definition.onAlarm) counters.alarms++;
      draft.hasEndedDue = true;
      if (isFailure(outcome)) {
        const { type, name } = this.keys;
        counters.alarm_failures++;
        draft.record = postponed(draft.record, this.#now);
        const reason = messagesOf(describeError(errorOf(outcome)));
        warn(`alarm of ${type}`, `The alarm of ${type}/${name} failed, and runs again: ${reason}`, {
          objectType: type,
          id: name,
        });
      }
    }
    const isNote = request !== undefined && this.#remember(request, outcome, turn, changes !== undefined);
    const isRead = !changes && !isNote && request?.isRetry === false && !turn.calls;
    // A method that fails has still changed the objects that it has called.
    const effect = turn.calls?.hasEffect
      ? { hasEffect: true, next: stored.nextInCallees(request) }
      : request && stored.effectOf(request, outcome, false);
    this.#finished.push({
      job,
      outcome,
      isRead,
      isNote,
      effect,
      turn: isFailure(outcome) ? undefined : turn,
    });
  }

  /** Stores what the retries and repeats of a call need. Returns whether the call writes only for its repeats. */
  #remember(request: Request, outcome: Outcome, turn: Turn, hasChanged: boolean): boolean {
    const stored = this.#stored!;
    const notes = hasChanged ? [] : resultsWithoutChange(request, outcome, turn.calls);
    const isResume = this.#type.workflow && request.method === resumeMethod;
    if ((hasChanged || request.isRetry || notes.length > 0) && !isResume)
      stored.draft.remember(request, outcome, this.#now);
    if (hasChanged && request.id !== undefined)
      stored.rememberId(request.id, outcome, this.#now, turn.calls?.path ?? { via: request.via });
    for (const [id, result, path] of notes) stored.rememberId(id, result, this.#now, path);
    return notes.length > 0;
  }

  /** Stores the finished jobs, and responds to them. Returns whether that succeeded. Otherwise `running` is queued again. */
  async #commit(running?: Job): Promise<boolean> {
    const { host, committer, counters, onDue } = this.#parts;
    const finished = this.#finished;
    if (finished.length === 0) return true;
    this.#finished = [];
    const stored = this.#stored!;
    const commit = stored.draft.commit(this.#now, this.#type.workflow !== undefined, this.#sweeps);
    const { txn, record } = commit;
    const again: Job[] = [];
    const deadline = refusableUntil(finished, this.#type.workflow !== undefined);
    try {
      if (txn.do.length > 0) host.reach("objects:before-commit");
      const calls = finished.map((call) => (call.isNote ? withReserve(call) : call));
      const committed = await committer.commit(this.keys, commit, calls, deadline);
      if (committed !== undefined) {
        if (txn.do.length > 0) host.reach("objects:after-commit");
        const revision = txn.do.length > 0 ? committed : stored.draft.revision;
        if (record) stored.onCommitted(record, revision);
        else this.#stored = undefined;
        this.#sweeps = Math.min(sweepMax, 2 * this.#sweeps);
        const due = record && dueAt(record);
        for (const { job, outcome, turn, effect } of finished) {
          if (turn) this.#afterCommit(turn);
          job.respond({ kind: "done", outcome, revision, ...effect });
        }
        if (due !== null && txn.do.length > 0) onDue(this.keys.type, due);
        return true;
      }
      counters.conflicts++;
      again.push(...finished.map(({ job }) => job));
    } catch (error) {
      const sweepsFewer = this.#sweepsFewer(error, txn);
      for (const { job, isRead } of finished)
        if (sweepsFewer || (isRead && isFullError(error))) again.push(job);
        else job.respond(verdictOf(error, job, txn.do.length > 0, deadline !== undefined));
    }
    this.#stored = undefined;
    this.#queue = [...again, ...(running ? [running] : []), ...this.#queue];
    return false;
  }

  /** Entries in several shards must migrate before one transaction deletes them, and a migration has a size limit. */
  #sweepsFewer(error: unknown, txn: Commit["txn"]): boolean {
    const deletesRange = txn.do.some((step) => "delete" in step && typeof step.delete !== "string");
    if (!this.#parts.isSharded || !(error instanceof StoreLimitError) || !deletesRange) return false;
    this.#sweeps = Math.ceil(this.#sweeps / 8);
    return true;
  }

  #afterCommit({ isDeleted, afterCommit, works }: Turn): void {
    for (const act of afterCommit) act();
    if (isDeleted) this.abortWorks("The object was deleted.");
    if (works.length > 0 && this.isOwned) for (const work of works) void this.#background.start(work);
  }

  static readonly #withMoving = accessors<Activation, Pick<Runtime, "moving">>({
    moving: (activation) => activation.#parts.handover.movingOf(activation),
  });

  #runtime({ afterCommit, keys, trace, takenUntil }: Parameters<TurnParts["runtime"]>[0]): Runtime {
    const { quarantine, options, counters, warn } = this.#parts;
    const fields = { objectType: this.keys.type, id: this.keys.name };
    return Activation.#withMoving<Omit<Runtime, "moving">>(this, {
      lostAttemptsMax: options.lostAttemptsMax,
      methodTimeoutMs: options.methodTimeoutMs,
      keys,
      trace,
      takenUntil,
      afterCommit,
      report: (counter, warning) =>
        afterCommit(() => {
          counters[counter]++;
          if (warning !== undefined) warn(`${counter} of ${this.keys.type}`, warning, fields);
        }),
      warn: (text) => afterCommit(() => warn(`runs of ${this.keys.type}`, text, fields)),
      onEnd: (isFinal) => {
        const waiters = this.#waiters?.releaseAll() ?? 0;
        this.#joined += waiters;
        if (isFinal && waiters > 0) afterCommit(() => (this.isDone = true));
      },
      resume: (signal) => resume(this.#parts, this, this.#version, signal),
      isolate: (suspect) => quarantine.enter(suspect),
    });
  }

  get #now(): number {
    return Math.floor(this.#parts.host.clock.wall());
  }
}
