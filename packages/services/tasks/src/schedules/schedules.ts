/// <reference lib="esnext.iterator" />
import { Deadline, endsWithin, type Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { chooseScheduleOptions, type ScheduleOptions } from "../options.ts";
import { Turns } from "../turns.ts";
import { CronTimes } from "./cron/cron-times.ts";
import {
  compact,
  type Declaration,
  identityOf,
  identityOfId,
  titleOf,
  versionOf,
  zoneOf,
} from "./declaration.ts";
import { addJob } from "./firing/scheduled-job.ts";
import { runsPerTurn } from "./firing/scheduled-runs.ts";
import type { Held } from "./held-schedules.ts";
import { MultiMap } from "./multi-map.ts";
import type { Changer } from "./records/stored-schedules.ts";
import { ScheduleChanges } from "./schedule-changes.ts";
import type { ListedSchedule, ListQuery, ScheduleStore } from "./schedule-store.ts";
import { Scheduler } from "./scheduler.ts";

/** A schedule that this process has declared with `every`. */
export interface ScheduleInfo {
  readonly name: string;
  readonly pattern: string;
  readonly timeZone: string;
  readonly input: unknown;
  /** Undefined if the pattern has no further time. */
  readonly nextRun: Date | undefined;
}

/** A schedule as the cluster knows it. */
export interface StoredScheduleInfo
  extends ScheduleInfo,
    Pick<Declaration, "overlap" | "catchUp" | "key" | "priority" | "ttlMs" | "tags"> {
  /** The option `id`, or a generated text if the schedule has none. `removeSchedule` takes either. */
  readonly id: string;
  /** When this version of the schedule was stored. */
  readonly storedAt: Date;
  /** False if the schedule fires only while a process declares it. */
  readonly isStored?: boolean;
  /** The time of the latest run that was added, and the number of its job. */
  readonly lastRun?: { readonly at: Date; readonly job: number };
  /** Since when runs are skipped, because an earlier job has not finished. */
  readonly skippedSince?: Date;
  /** Since when no process declares the schedule. Never set with `stored: true`. */
  readonly undeclaredSince?: Date;
}

/** The result of `every`. Disposing of it stops the schedule, unless another running process has declared it too. */
export interface Schedule extends Disposable {
  /** For a stored schedule: resolves once the cluster has it. A failure is also reported as a warning. */
  readonly stored?: Promise<void>;
}

/** How a process reaches the stored schedules, and whether `every` stores its schedules by default. */
export interface Storing {
  readonly store: ScheduleStore;
  readonly isDefault: boolean;
  /** Undefined in a client. */
  readonly scheduler?: Scheduler;
}

interface Declared extends Held {
  readonly times: CronTimes;
  readonly isStored: boolean;
}

/** How long `stop` waits for a schedule that is adding a job. */
const addingMsMax = 1_000;
const timeoutMs = 10_000;
/** How many next runs `list` calculates at once. It calculates the others when they are read. */
const calculatedMax = 50;
const inputs = values<unknown>();

/** The schedules of this process. */
export class Schedules {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #holder: Changer;
  #scheduler: Scheduler | undefined;
  readonly #storing: Storing | undefined;
  readonly #changes: ScheduleChanges | undefined;
  readonly #all: Set<Declared> = new Set();
  readonly #byIdentity: MultiMap<Declared> = new MultiMap();
  /** How many schedules end with this process. A client keeps running while there are any, as a node does. */
  #heldCount = 0;
  #endKeepAlive: Cancel | undefined;

  constructor(host: Host, queues: Queues, warn: (text: string) => void, storing?: Storing) {
    this.#host = host;
    this.#queues = queues;
    this.#holder = {
      process: `${host.id} ${host.epoch}`,
      isNeeded: (identity) => this.#byIdentity.has(identity),
      searches: new Map(),
      warn,
    };
    this.#storing = storing;
    this.#changes =
      storing &&
      new ScheduleChanges(host.clock, storing.store, warn, (identity) => this.#storeAgain(identity));
  }

  /** The stored declarations of one identity have the same version. */
  #storedOf(identity: string): Declared | undefined {
    return Iterator.from(this.#byIdentity.get(identity)).find(({ isStored }) => isStored);
  }

  #storeAgain(identity: string): void {
    const own = this.#storedOf(identity);
    if (own && this.#all.has(own)) void this.#changes!.add("store", own.declaration, own.bytes);
  }

  #announce(identity: string): void {
    const version = this.#byIdentity.has(identity) ? (this.#storedOf(identity)?.version ?? "") : undefined;
    this.#changes?.setDeclared(identity, version);
  }

  get #store(): ScheduleStore {
    if (this.#storing) return this.#storing.store;
    throw new OptionError("Only the tasks of openCluster can store schedules. Use `await cluster.tasks()`.");
  }

  /** Throws `OptionError` and `NotKeptError` now, because there is no caller at the scheduled time. */
  declare(
    name: string,
    pattern: string,
    input: unknown,
    options: ScheduleOptions | undefined,
    isRaw: boolean,
  ): Schedule {
    const { clock } = this.#host;
    const { warn } = this.#holder;
    this.#queues.existing(name);
    const encoded = inputs.encode(input);
    const { stored: isStored = this.#storing?.isDefault ?? false, ...chosen } = chooseScheduleOptions(
      options ?? {},
    );
    const declaration = compact({
      ...chosen,
      name,
      pattern,
      input: isStored && this.#store ? inputs.decode(encoded) : input,
      localZone: chosen.timeZone === undefined ? localZone() : undefined,
      addsLate: options?.catchUp === undefined,
      needsCode: options?.stored !== true,
      isRaw,
    });
    const [identity, version] = [identityOf(declaration), versionOf(declaration)];
    const times = new CronTimes(pattern, zoneOf(declaration));
    const [by, since, bytes] = [this.#holder, clock.wall(), encoded.length];
    const declared = { by, identity, version, declaration, since, bytes, times, isStored };
    if (times.after(clock.wall()) === undefined)
      warn(`The ${titleOf(declaration)} has no further run: its last year is over.`);
    const [earlier] = this.#byIdentity.get(identity);
    this.#all.add(declared);
    this.#byIdentity.add(identity, declared);
    if (!isStored) {
      if (this.#heldCount++ === 0) this.#endKeepAlive = this.#storing?.store.keepAlive?.();
      this.#scheduler ??=
        this.#storing?.scheduler ?? new Scheduler(this.#host, this.#queues, undefined, this.#holder);
      Scheduler.hold(this.#scheduler, declared);
    }
    // Only the latest version counts, so an earlier one must not return when that ends.
    for (const other of earlier && earlier.version !== version ? [...this.#byIdentity.get(identity)] : [])
      if (other !== declared && (chosen.id !== undefined || (isStored && other.isStored))) this.#leave(other);
    this.#announce(identity);
    const stored = isStored && this.#changes!.add("store", declaration, bytes);
    // An object from a literal with a spread would take more memory.
    const dispose = (): void => this.#release(declared);
    return stored ? { stored, [Symbol.dispose]: dispose } : { [Symbol.dispose]: dispose };
  }

  #leave(declared: Declared): void {
    const { identity, isStored } = declared;
    if (!this.#all.delete(declared)) return;
    this.#byIdentity.delete(identity, declared);
    this.#announce(identity);
    if (isStored) return;
    Scheduler.release(this.#scheduler!, declared, true);
    if (--this.#heldCount === 0) this.#endKeepAlive?.();
  }

  #release(declared: Declared): void {
    if (!this.#all.has(declared)) return;
    this.#leave(declared);
    if (declared.isStored && !this.#byIdentity.has(declared.identity))
      void this.#changes?.add("release", declared.declaration, declared.bytes);
  }

  list(): ScheduleInfo[] {
    const wall = this.#host.clock.wall();
    let calculated = 0;
    return Array.from(this.#all, ({ declaration, times }) => {
      const { name, pattern, input } = declaration;
      const timeZone = zoneOf(declaration)!;
      return times.knows(wall) || ++calculated <= calculatedMax
        ? { name, pattern, timeZone, input, nextRun: dateOf(times.after(wall)) }
        : new LazyInfo(declaration, timeZone, times, wall);
    });
  }

  /** The cluster must get the earlier calls of `every` first. */
  async #afterChanges(wait: Wait): Promise<Deadline> {
    const time = new Deadline(this.#host.clock, wait, timeoutMs);
    const release = this.#store.keepAlive?.();
    const late = "The cluster has not answered the earlier calls of every in time.";
    await time
      .race(Promise.all([this.#changes!.sent(), this.#scheduler && Scheduler.sent(this.#scheduler)]), late)
      .finally(release);
    return time;
  }

  async listStored(query: Omit<ListQuery, "after">, wait: Wait): Promise<StoredScheduleInfo[]> {
    const { clock } = this.#host;
    const turns = new Turns(clock, runsPerTurn);
    const all: StoredScheduleInfo[] = [];
    for await (const listed of this.#listed(query, wait)) {
      await turns.take();
      all.push(infoOf(listed, clock.wall()));
    }
    return all;
  }

  async *#listed({ name, all }: Omit<ListQuery, "after">, wait: Wait): AsyncIterable<ListedSchedule> {
    if (name !== undefined) this.#queues.existing(name);
    const time = await this.#afterChanges(wait);
    const release = this.#store.keepAlive?.();
    try {
      for (let after: string | undefined = ""; after !== undefined;) {
        // The default time limit applies to each page.
        const left = wait.timeoutMs === undefined && after !== "" ? { ...wait, timeoutMs } : time.left;
        const page = await this.#store.list(name, after, left, all || undefined);
        yield* page.schedules;
        after = page.next;
      }
    } finally {
      release?.();
    }
  }

  async run(name: string, id: string, wait: Wait): Promise<number> {
    const { clock, random } = this.#host;
    const time = new Deadline(clock, wait, timeoutMs);
    const queue = this.#queues.existing(name);
    for await (const listed of this.#listed({ name, all: true }, time.left))
      if ((listed.declaration.id ?? listed.identity) === id) {
        await this.#queues.open(name, time.left);
        return addJob(queue, random, listed, { at: clock.wall(), ...time.left });
      }
    throw new OptionError(
      `${name} has no schedule with the id ${String(id)}. storedSchedules({ all: true }) lists the ids.`,
    );
  }

  async remove(name: string, id: string, wait: Wait): Promise<boolean> {
    this.#queues.existing(name);
    if (typeof id !== "string" || id === "" || id.length > 255)
      throw new OptionError(
        "removeSchedule needs the name and the id of a schedule. storedSchedules lists both.",
      );
    const own = [identityOfId(name, id), id]
      .flatMap((identity) => [...this.#byIdentity.get(identity)])
      .filter(({ declaration }) => declaration.name === name);
    const time = await this.#afterChanges(wait);
    const wasStored = await this.#store.remove(name, id, time.left);
    for (const declared of own) this.#leave(declared);
    return wasStored || own.some(({ isStored }) => !isStored);
  }

  /** Stops the schedules that this process fires, and waits for the jobs and schedules that it is storing. */
  async stop(time: Deadline): Promise<void> {
    const { clock } = this.#host;
    const within = (step: Promise<unknown>, msMax: number): Promise<boolean> =>
      endsWithin(clock, step, { ...time.left, timeoutMs: Math.min(msMax, time.timeoutMs) });
    // Disposing of a schedule has no effect from now on.
    const held = [...this.#all].filter(({ isStored }) => !isStored);
    this.#all.clear();
    const scheduler = this.#scheduler;
    this.#scheduler = undefined;
    if (scheduler) await within(Scheduler.sent(scheduler), addingMsMax);
    for (const declared of held) Scheduler.release(scheduler!, declared, false);
    if (this.#heldCount > 0) this.#endKeepAlive?.();
    this.#heldCount = 0;
    await Promise.all([
      scheduler && within(Scheduler.flush(scheduler), addingMsMax),
      this.#changes && within(this.#changes.settled(), timeoutMs),
    ]);
    this.#byIdentity.clear();
    this.#changes?.stop();
    if (!this.#storing?.scheduler) scheduler?.[Symbol.dispose]();
  }
}

/** Has the same own properties as any `ScheduleInfo`, but calculates `nextRun` when that is read. */
class LazyInfo implements ScheduleInfo {
  readonly name: string;
  readonly pattern: string;
  readonly timeZone: string;
  readonly input: unknown;
  declare readonly nextRun: Date | undefined;
  readonly #times: CronTimes;
  readonly #wall: number;
  static readonly #nextRun: PropertyDescriptor = {
    enumerable: true,
    get(this: LazyInfo): Date | undefined {
      return dateOf(this.#times.after(this.#wall));
    },
  };

  constructor({ name, pattern, input }: Declaration, timeZone: string, times: CronTimes, wall: number) {
    this.name = name;
    this.pattern = pattern;
    this.timeZone = timeZone;
    this.input = input;
    this.#times = times;
    this.#wall = wall;
    Object.defineProperty(this, "nextRun", LazyInfo.#nextRun);
  }
}

function infoOf(listed: ListedSchedule, wall: number): StoredScheduleInfo {
  const { identity, declaration, at, isHeld, lastRun, skippedSince, undeclaredSince } = listed;
  const {
    id,
    localZone: _,
    addsLate: _late,
    needsCode: _code,
    isRaw: _raw,
    ...options
  } = compact(declaration);
  const timeZone = zoneOf(declaration) ?? localZone();
  return {
    ...options,
    id: id ?? identity,
    timeZone,
    nextRun: dateOf(new CronTimes(options.pattern, timeZone).after(wall)),
    storedAt: new Date(at),
    isStored: !isHeld,
    ...(lastRun && { lastRun: { at: new Date(lastRun.at), job: lastRun.job } }),
    ...(skippedSince !== undefined && { skippedSince: new Date(skippedSince) }),
    ...(undeclaredSince !== undefined && { undeclaredSince: new Date(undeclaredSince) }),
  };
}

function dateOf(time: number | undefined): Date | undefined {
  return time === undefined ? undefined : new Date(time);
}

let local: { readonly setting: string | undefined; readonly zone: string } | undefined;

/** Looking up the time zone takes long. It changes only with `TZ`. */
function localZone(): string {
  const setting = process.env.TZ;
  if (local === undefined || local.setting !== setting) {
    // With an invalid `TZ`, Node.js uses UTC, and names no zone or an unknown one.
    const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    local = { setting, zone: zone === undefined || zone === "Etc/Unknown" ? "UTC" : zone };
  }
  return local.zone;
}
