import { type Cancel, type Clock, Deadline, endsWithin, OptionError, type Wait } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { chooseScheduleOptions, looksLikeScheduleOptions, type ScheduleOptions } from "../options.ts";
import { CronTimes } from "../schedule.ts";
import { Turns } from "../turns.ts";
import { type Declaration, identityOf, identityOfId, titleOf, versionOf, zoneOf } from "./declaration.ts";
import { ScheduleRecords } from "./records.ts";
import { ScheduleChanges } from "./schedule-changes.ts";
import type { ScheduleStore } from "./schedule-store.ts";
import { runsPerTurn, ScheduledRuns, type ScheduleParts } from "./scheduled-runs.ts";

/** A schedule that this process has declared with `every`. */
export interface ScheduleInfo {
  readonly name: string;
  readonly pattern: string;
  readonly timeZone: string;
  readonly input: unknown;
  /** Undefined if the pattern has no further time. */
  readonly nextRun: Date | undefined;
}

/** A schedule that the cluster fires, whether or not a process declares it. */
export interface StoredScheduleInfo
  extends ScheduleInfo,
    Pick<Declaration, "overlap" | "catchUp" | "key" | "priority" | "ttlMs"> {
  /** The option `id`, or a generated text if the schedule has none. `removeSchedule` takes either. */
  readonly id: string;
  /** When this version of the schedule was stored. */
  readonly storedAt: Date;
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
}

interface Declared {
  readonly declaration: Declaration;
  readonly identity: string;
  readonly bytes: number;
  readonly times: CronTimes;
  /** Undefined for a stored schedule. */
  readonly runs: ScheduledRuns | undefined;
}

/** How long `stop` waits for a schedule that is adding a task. */
const addingMsMax = 1_000;
const timeoutMs = 10_000;
const inputs = values<unknown>();

/** The schedules of this process. */
export class Schedules {
  readonly #parts: ScheduleParts;
  readonly #storing: Storing | undefined;
  readonly #changes: ScheduleChanges | undefined;
  /** A client keeps running while it fires a schedule itself, as a node does. Each value ends that. */
  readonly #all: Map<Declared, Cancel | undefined> = new Map();
  readonly #byIdentity: Map<string, Set<Declared>> = new Map();
  /** The schedules without an `id` that this process fires, by name and pattern. */
  readonly #alike: Map<string, Set<Declared>> = new Map();
  readonly #warnedNames: Set<string> = new Set();

  constructor(clock: Clock, queues: Queues, warn: (text: string) => void, storing?: Storing) {
    this.#parts = {
      clock,
      queues,
      warn,
      records: new ScheduleRecords(clock, queues),
      turns: new Turns(clock, runsPerTurn),
      firstLike: (declaration) => this.#alike.get(likenessOf(declaration))?.values().next().value?.runs,
    };
    this.#storing = storing;
    this.#changes = storing && new ScheduleChanges(clock, storing.store, warn);
  }

  get #store(): ScheduleStore {
    if (this.#storing) return this.#storing.store;
    throw new OptionError("Only the tasks of openCluster can store schedules. Use `await cluster.tasks()`.");
  }

  /** Throws `OptionError` and `NotKeptError` now, because there is no caller at the scheduled time. */
  declare(name: string, pattern: string, input: unknown, options: ScheduleOptions | undefined): Schedule {
    const { queues, clock, warn } = this.#parts;
    queues.existing(name);
    const encoded = inputs.encode(input);
    const { stored: isStored = this.#storing?.isDefault, ...chosen } = chooseScheduleOptions(options ?? {});
    let declaration: Declaration = { ...chosen, name, pattern, input };
    if (isStored && this.#store)
      declaration = { ...withLocalZone(declaration), input: inputs.decode(encoded) };
    const runs = isStored ? undefined : new ScheduledRuns(this.#parts, declaration);
    const times = runs?.times ?? new CronTimes(pattern, zoneOf(declaration));
    const identity = runs?.identity ?? identityOf(declaration);
    const declared = { declaration, identity, bytes: encoded.length, times, runs };
    if (times.after(clock.wall()) === undefined)
      warn(`The ${titleOf(declaration)} has no further run: its last year is over.`);
    if (options === undefined && looksLikeScheduleOptions(input) && !this.#warnedNames.has(name)) {
      this.#warnedNames.add(name);
      warn(
        `The input of the ${titleOf(declaration)} looks like options, but has no effect on the schedule. Options are the fourth argument: every(name, pattern, null, options). If the input is correct, pass {} as the options.`,
      );
    }
    this.#enter(declared);
    const stored = this.#changes?.add(
      isStored ? "store" : "replace",
      withLocalZone(declaration),
      declared.bytes,
    );
    return { ...(isStored && stored && { stored }), [Symbol.dispose]: () => this.#release(declared) };
  }

  #enter(declared: Declared): void {
    const { identity, declaration, runs } = declared;
    const [earlier] = this.#byIdentity.get(identity) ?? [];
    // The cluster keeps only the latest version of a stored schedule.
    if (!runs && earlier && versionOf(earlier.declaration) !== versionOf(declaration))
      for (const other of this.#byIdentity.get(identity)!) if (!other.runs) this.#leave(other);
    this.#all.set(declared, runs && this.#storing?.store.keepAlive?.());
    addTo(this.#byIdentity, identity, declared);
    if (runs && declaration.id === undefined) addTo(this.#alike, likenessOf(declaration), declared);
    this.#changes?.setDeclared(identity, true);
  }

  #leave(declared: Declared): void {
    const { identity, declaration, runs } = declared;
    this.#all.get(declared)?.();
    this.#all.delete(declared);
    deleteFrom(this.#byIdentity, identity, declared);
    deleteFrom(this.#alike, likenessOf(declaration), declared);
    runs?.stop();
    this.#changes?.setDeclared(identity, this.#byIdentity.has(identity));
  }

  #release(declared: Declared): void {
    if (!this.#all.has(declared)) return;
    this.#leave(declared);
    if (!declared.runs && !this.#byIdentity.has(declared.identity))
      void this.#changes?.add("release", declared.declaration, declared.bytes);
  }

  list(): ScheduleInfo[] {
    return [...this.#all.keys()].map(({ declaration, times }) => this.#infoOf(declaration, times));
  }

  #infoOf(declaration: Declaration, times: CronTimes): ScheduleInfo {
    const { name, pattern, input } = declaration;
    const next = times.after(this.#parts.clock.wall());
    const timeZone = zoneOf(withLocalZone(declaration))!;
    return { name, pattern, timeZone, input, nextRun: next === undefined ? undefined : new Date(next) };
  }

  /** The cluster must get the earlier calls of `every` first. */
  async #afterChanges(wait: Wait): Promise<Deadline> {
    const time = new Deadline(this.#parts.clock, wait, timeoutMs);
    const release = this.#store.keepAlive?.();
    const late = "The cluster has not answered the earlier calls of every in time.";
    await time.race(this.#changes!.sent(), late).finally(release);
    return time;
  }

  async listStored(name: string | undefined, wait: Wait): Promise<StoredScheduleInfo[]> {
    if (name !== undefined) this.#parts.queues.existing(name);
    const time = await this.#afterChanges(wait);
    const release = this.#store.keepAlive?.();
    const all: StoredScheduleInfo[] = [];
    try {
      for (let after: string | undefined = ""; after !== undefined; ) {
        const page = await this.#store.list(name, after, time.left);
        for (const { identity, declaration, at } of page.schedules) {
          await this.#parts.turns.take();
          const { id = identity, pattern, overlap, catchUp, key, priority, ttlMs } = declaration;
          const info = this.#infoOf(declaration, new CronTimes(pattern, zoneOf(declaration)));
          all.push({ ...info, id, overlap, catchUp, key, priority, ttlMs, storedAt: new Date(at) });
        }
        after = page.next;
      }
    } finally {
      release?.();
    }
    const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);
    return all.sort((a, b) => compare(a.name, b.name) || compare(a.id, b.id));
  }

  async remove(name: string, id: string, wait: Wait): Promise<boolean> {
    this.#parts.queues.existing(name);
    if (typeof id !== "string" || id === "" || id.length > 255)
      throw new OptionError(
        "removeSchedule needs the name and the id of a schedule. storedSchedules lists both.",
      );
    const own = [identityOfId(name, id), id]
      .flatMap((identity) => [...(this.#byIdentity.get(identity) ?? [])])
      .filter(({ declaration }) => declaration.name === name);
    const time = await this.#afterChanges(wait);
    const wasStored = await this.#store.remove(name, id, time.left);
    for (const declared of own) this.#leave(declared);
    return wasStored || own.some(({ runs }) => runs);
  }

  /** Stops the schedules that this process fires, and waits for the tasks and schedules that it is storing. */
  async stop(time: Deadline): Promise<void> {
    const { clock } = this.#parts;
    const all = [...this.#all.keys()];
    for (const release of this.#all.values()) release?.();
    for (const known of [this.#all, this.#byIdentity, this.#alike]) known.clear();
    for (const { runs } of all) runs?.stop();
    const within = (step: Promise<unknown>, msMax: number): Promise<boolean> =>
      endsWithin(clock, step, { ...time.left, timeoutMs: Math.min(msMax, time.timeoutMs) });
    await Promise.all([
      within(Promise.all(all.map(({ runs }) => runs?.idle)), addingMsMax),
      this.#changes && within(this.#changes.settled(), timeoutMs),
    ]);
    this.#changes?.stop();
  }
}

let local: { readonly setting: string | undefined; readonly zone: string } | undefined;

/** Looking up the time zone takes long. It changes only with `TZ`. */
function withLocalZone(declaration: Declaration): Declaration {
  if (zoneOf(declaration) !== undefined) return declaration;
  const setting = process.env.TZ;
  if (local === undefined || local.setting !== setting) {
    // With an invalid `TZ`, Node.js uses UTC, and names no zone or an unknown one.
    const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    local = { setting, zone: zone === undefined || zone === "Etc/Unknown" ? "UTC" : zone };
  }
  return { ...declaration, localZone: local.zone };
}

function likenessOf({ name, pattern }: Declaration): string {
  return JSON.stringify([name, pattern]);
}

function addTo(sets: Map<string, Set<Declared>>, key: string, declared: Declared): void {
  sets.set(key, (sets.get(key) ?? new Set<Declared>()).add(declared));
}

function deleteFrom(sets: Map<string, Set<Declared>>, key: string, declared: Declared): void {
  if (sets.get(key)?.delete(declared) && sets.get(key)!.size === 0) sets.delete(key);
}
