import { errorText, StoppedError, TimeoutError, type Waiting, withoutContext } from "@coterie/host";
import { CommandTooLargeError } from "@coterie/log-engine";
import { endsWithin } from "@coterie/service-kit";
import { StoreLimitError } from "@coterie/store";
import { type Changes, Draft } from "../core/draft.ts";
import { RecentIds } from "../core/ids.ts";
import { encode } from "../core/json.ts";
import type { ObjectKeys } from "../core/keys.ts";
import { messageBytesMax, valueBytesMax } from "../core/limits.ts";
import type { Request, Verdict } from "../core/messages.ts";
import { errorOf, failed, isFailure, type Outcome, returned, threw } from "../core/outcome.ts";
import { alarmDue, decodeRecord, dueAt, noRecord, postponed } from "../core/record.ts";
import { recall } from "../core/sessions.ts";
import type { ObjectType } from "../core/types.ts";
import { ObjectLimitError, ObjectVersionError, OutcomeUnknownError, UnknownMethodError } from "../errors.ts";
import type { Caller } from "./caller.ts";
import type { Committer } from "./committer.ts";
import type { Parts } from "./parts.ts";
import type { Registry } from "./registry.ts";
import { Turn, type Work } from "./turn.ts";

/** A call, or without a request the work that is due by the clock. */
export interface Job {
  readonly request: Request | undefined;
  /** The version for which this node was selected. */
  readonly version: number;
  readonly deadline: number;
  readonly respond: (verdict: Verdict) => void;
}

export interface ActivationParts extends Parts {
  readonly caller: Caller;
  readonly registry: Registry;
  readonly committer: Committer;
  /** The methods that are running, by a number from `nextNumber`. */
  readonly running: Waiting<Ending>;
  readonly nextNumber: () => number;
  /** Called when a commit has set the time at which an object must wake. */
  readonly onDue: (type: string, at: number) => void;
  readonly onIdle: (activation: Activation) => void;
}

export type Ending = { readonly value: unknown } | { readonly outcome: Outcome };

/** A job that has run, and waits for the commit. */
interface Finished {
  readonly job: Job;
  readonly outcome: Outcome;
  readonly turn?: Turn | undefined;
}

/** Earlier calls wait this long for a method that has not ended, before they are committed without it. */
const patienceMs = 2;

/** An object that is awake on this node. It runs its jobs one after another, and commits those that have waited together. */
export class Activation {
  readonly keys: ObjectKeys;
  idleSince = 0;
  isBusy = false;
  readonly #parts: ActivationParts;
  readonly #type: ObjectType;
  #queue: Job[] = [];
  #finished: Finished[] = [];
  /** Undefined until the record is read, and whenever it may be out of date. */
  #draft: Draft | undefined;
  /** Read for the first call with an id. */
  #ids: RecentIds | undefined;
  #memory: Map<unknown, unknown> | undefined;
  #version = 0;
  readonly #works: Set<AbortController> = new Set();

  constructor(parts: ActivationParts, keys: ObjectKeys) {
    this.#parts = parts;
    this.keys = keys;
    this.#type = parts.types.get(keys.type)!;
  }

  get size(): number {
    return this.#queue.length;
  }

  get isIdle(): boolean {
    return !this.isBusy && this.#works.size === 0;
  }

  get isOwned(): boolean {
    return this.#parts.registry.owns(this.keys.type, this.keys.name, this.#version);
  }

  add(job: Job): void {
    this.#queue.push(job);
    if (this.isBusy) return;
    this.isBusy = true;
    // The method must not run within its caller's stack. The loop also runs the jobs of later callers.
    Promise.resolve()
      .then(() => withoutContext(() => this.#work()))
      .catch((error: Error) => this.#parts.host.fail(error));
  }

  abortWorks(reason: string): void {
    for (const work of this.#works) withoutContext(() => work.abort(new StoppedError(reason)));
    this.#works.clear();
    this.#memory = undefined;
  }

  async #work(): Promise<void> {
    while (this.#queue.length > 0) {
      // Later jobs go into the next commit, so a steady stream of calls cannot delay this one.
      for (
        let left = this.#queue.length;
        left > 0 && this.#queue.length > 0 && !this.#draft?.isFull;
        left--
      ) {
        const job = this.#queue.shift()!;
        if (!this.#mayRun(job)) continue;
        if (this.#needsRead(job) && !(await this.#read(job))) continue;
        const running = this.#run(job, this.#draft!);
        if (running) await running;
      }
      await this.#commit();
    }
    this.isBusy = false;
    this.#parts.onIdle(this);
  }

  #mayRun({ version, deadline, respond }: Job): boolean {
    const { host, registry } = this.#parts;
    if (host.clock.now() <= deadline && registry.owns(this.keys.type, this.keys.name, version)) return true;
    respond({ kind: "redirected", version });
    return false;
  }

  #needsRead({ request }: Job): boolean {
    return this.#draft === undefined || (request?.id !== undefined && this.#ids === undefined);
  }

  /** Reads what the job needs. If the job cannot run, responds to it and returns false. */
  async #read(job: Job): Promise<boolean> {
    const { store } = this.#parts;
    try {
      if (this.#draft === undefined) {
        const entry = await store.get(this.keys.record);
        const record = entry ? decodeRecord(entry.value) : noRecord;
        if (record.version > this.#type.version) {
          this.abortWorks("A node with a newer version runs this object.");
          job.respond({ kind: "redirected", version: record.version });
          return false;
        }
        this.#draft = new Draft(this.keys, record, entry?.revision ?? 0);
        this.#ids = undefined;
      }
      if (this.#needsRead(job)) {
        const ids = new RecentIds();
        const [, first, last] = this.#draft.stored.r;
        if (first <= last)
          for await (const { value } of store.entries(this.keys.entries("r", first, last)))
            ids.addEntry(value);
        this.#ids = ids;
      }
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

  /** Returns a promise only if the method does. */
  #run(job: Job, draft: Draft): Promise<void> | undefined {
    const { request } = job;
    this.#version = job.version;
    const known = request ? this.#withoutMethod(request, draft) : this.#withoutAlarm(draft);
    if (known !== undefined) return void this.#finished.push({ job, outcome: known });
    const turn = new Turn(this.#parts, this.#parts.caller, this.#type, draft, request);
    let ending: Ending;
    try {
      const value = withoutContext(() => turn.run(() => (this.#memory ??= new Map())));
      if (typeof (value as PromiseLike<unknown> | null)?.then === "function")
        return this.#await(job, turn, Promise.resolve(value));
      ending = { value };
    } catch (error) {
      ending = { outcome: threw(error) };
    }
    return void this.#finish(job, turn, ending);
  }

  /** Returns the outcome of a call for which no method runs. */
  #withoutMethod(request: Request, draft: Draft): Outcome | undefined {
    const { type, name, method, id, ageMs } = request;
    const recalled = recall(draft.record.sessions, request);
    let outcome = id === undefined ? undefined : this.#ids!.get(id);
    const mayBeEvicted =
      id !== undefined &&
      ageMs !== undefined &&
      draft.record.r[1] > 1 &&
      this.#ids!.beginsAfter(this.#now - ageMs);
    if (recalled === null || (mayBeEvicted && (recalled ?? outcome) === undefined))
      return failed(
        new OutcomeUnknownError(
          `${type}/${name} no longer knows the result of this call. Read the object to see whether the call took effect.`,
        ),
      );
    if (recalled !== undefined) return recalled;
    if (!this.#type.methods.has(method))
      outcome ??= failed(
        new UnknownMethodError(
          `The type ${type} has no method ${method}. If the method is new, raise the type's version.`,
        ),
      );
    if (outcome !== undefined && request.isRetry) draft.remember(request, outcome, this.#now);
    return outcome;
  }

  /** Returns an outcome if the alarm is not due. The commit then only removes what was deleted. */
  #withoutAlarm(draft: Draft): Outcome | undefined {
    const due = alarmDue(draft.record);
    if (due !== null && due <= this.#now) return undefined;
    draft.cleanUp(this.#now);
    this.#ids = undefined;
    return returned(0, "");
  }

  async #await(job: Job, turn: Turn, result: Promise<unknown>): Promise<void> {
    const { host, running, nextNumber, options } = this.#parts;
    const number = nextNumber();
    const what = `${job.request?.method ?? "onAlarm"} of ${this.keys.type}/${this.keys.name}`;
    const timedOut = (): Error =>
      new TimeoutError(
        `The method ${what} did not end within ${options.methodTimeoutMs} ms, and changed nothing. Use object.background for long work.`,
      );
    const ended = running
      .wait(number, {}, options.methodTimeoutMs, { timedOut })
      .catch((error: Error): Ending => {
        turn.end(error);
        turn.isDisturbed ||= error instanceof StoppedError;
        return { outcome: failed(error) };
      });
    result.then(
      (value) => running.answer(number, { value }),
      (error) => running.answer(number, { outcome: threw(error) }),
    );
    // The jobs of a commit that fails go back into the queue, so this job is put behind them.
    const isValid =
      this.#finished.length === 0 ||
      (await endsWithin(host.clock, ended, { timeoutMs: patienceMs })) ||
      (await this.#commit(job));
    if (isValid) return this.#finish(job, turn, await ended);
    running.refuse(
      number,
      new StoppedError("The method has seen changes that were not committed, and runs again."),
    );
  }

  #finish(job: Job, turn: Turn, ending: Ending): void {
    const { options, counters, host } = this.#parts;
    const { request } = job;
    const draft = this.#draft!;
    turn.end();
    if (turn.isDisturbed) return job.respond({ kind: "redirected", version: job.version });
    const [outcome, changes] = settle(turn, ending, request);
    if (changes) draft.apply(changes, options.broadcastsKept);
    if (request === undefined) {
      counters.alarms++;
      if (isFailure(outcome)) {
        counters.alarm_failures++;
        draft.record = postponed(draft.record, this.#now);
        host.warn?.(
          `The alarm of ${this.keys.type}/${this.keys.name} failed, and runs again: ${errorOf(outcome).message}`,
        );
      }
    } else if (changes || request.isRetry) draft.remember(request, outcome, this.#now);
    if (changes && request?.id !== undefined) {
      draft.rememberId(request.id, outcome, this.#now, options.idsKept);
      this.#ids!.add(request.id, outcome, this.#now, options.idsKept);
    }
    this.#finished.push({ job, outcome, turn: isFailure(outcome) ? undefined : turn });
  }

  /** Stores the finished jobs, and responds to them. Returns whether that succeeded. Otherwise `running` is queued again. */
  async #commit(running?: Job): Promise<boolean> {
    const { host, committer, counters, onDue } = this.#parts;
    const finished = this.#finished;
    if (finished.length === 0) return true;
    this.#finished = [];
    const { txn, record, makesRoom } = this.#draft!.commit(this.#now);
    const before = this.#draft!.revision;
    const again: Job[] = [];
    try {
      if (txn.do.length > 0) host.reach("objects:before-commit");
      const committed = await committer.commit(txn, makesRoom);
      if (committed !== undefined) {
        if (txn.do.length > 0) host.reach("objects:after-commit");
        const revision = txn.do.length > 0 ? committed : before;
        this.#draft = new Draft(this.keys, record ?? noRecord, record ? revision : 0);
        const due = record && dueAt(record);
        for (const { job, outcome, turn } of finished) {
          if (turn?.isDeleted) this.abortWorks("The object was deleted.");
          for (const work of turn?.works ?? []) this.#start(work);
          job.respond({ kind: "done", outcome, revision });
        }
        if (due !== null && txn.do.length > 0) onDue(this.keys.type, due);
        return true;
      }
      counters.conflicts++;
      again.push(...finished.map(({ job }) => job));
    } catch (error) {
      for (const { job } of finished) job.respond(verdictOf(error, job, txn.do.length > 0));
    }
    this.#draft = undefined;
    this.#queue = [...again, ...(running ? [running] : []), ...this.#queue];
    return false;
  }

  #start(work: Work): void {
    const { host, objects, onIdle } = this.#parts;
    if (!this.isOwned) return;
    const controller = new AbortController();
    const { signal } = controller;
    this.#works.add(controller);
    this.#parts.counters.works++;
    const run = async (): Promise<void> => {
      try {
        await withoutContext(() => work(signal, objects));
      } catch (error) {
        if (!signal.aborted)
          host.warn?.(`Background work of ${this.keys.type}/${this.keys.name} failed: ${errorText(error)}`);
      }
      if (this.#works.delete(controller) && this.isIdle) onIdle(this);
    };
    void run();
  }

  get #now(): number {
    return Math.floor(this.#parts.host.clock.wall());
  }
}

/** Encodes what a method has left behind. A value that cannot be stored fails the call. */
function settle(turn: Turn, ending: Ending, request: Request | undefined): [Outcome, Changes | undefined] {
  if ("outcome" in ending) return [ending.outcome, undefined];
  try {
    const changes = turn.changes();
    const result = request
      ? encode(ending.value, "The result", changes ? valueBytesMax : messageBytesMax)
      : "";
    return [returned(turn.sequence, result), changes];
  } catch (error) {
    return [threw(error), undefined];
  }
}

function verdictOf(error: unknown, { version }: Job, isWrite: boolean): Verdict {
  if (error instanceof StoreLimitError || error instanceof CommandTooLargeError)
    return { kind: "rejected", outcome: failed(new ObjectLimitError(error.message)) };
  return isWrite ? { kind: "unknown" } : { kind: "redirected", version };
}
