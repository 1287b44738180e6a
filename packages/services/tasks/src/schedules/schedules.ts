import { type Cancel, Deadline, endsWithin, type Host, OptionError, type Wait } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { chooseScheduleOptions, looksLikeScheduleOptions, type ScheduleOptions } from "../options.ts";
import { CronTimes } from "../schedule.ts";
import {
  compact,
  type Declaration,
  identityOf,
  identityOfId,
  titleOf,
  versionOf,
  zoneOf,
} from "./declaration.ts";
import { MultiMap } from "./multi-map.ts";
import { ScheduleChanges } from "./schedule-changes.ts";
import type { ScheduleStore } from "./schedule-store.ts";
import { ScheduledRuns, type ScheduleParts, scheduleParts } from "./scheduled-runs.ts";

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
    Pick<Declaration, "overlap" | "catchUp" | "key" | "priority" | "ttlMs" | "tags"> {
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

/** How long `stop` waits for a schedule that is adding a job. */
const addingMsMax = 1_000;
const timeoutMs = 10_000;
/** How many next runs `list` calculates at once. It calculates the others when they are read. */
const calculatedMax = 50;
const inputs = values<unknown>();

/** The schedules of this process. */
export class Schedules {
  readonly #parts: ScheduleParts;
  readonly #storing: Storing | undefined;
  readonly #changes: ScheduleChanges | undefined;
  readonly #warn: (text: string) => void;
  readonly #all: Set<Declared> = new Set();
  readonly #byIdentity: MultiMap<Declared> = new MultiMap();
  /** The schedules without an `id` that this process fires, by name and pattern. */
  readonly #alike: Map<string, MultiMap<ScheduledRuns>> = new Map();
  readonly #warnedNames: Set<string> = new Set();
  /** How many schedules this process fires itself. A client keeps running while there are any, as a node does. */
  #firingCount = 0;
  #endKeepAlive: Cancel | undefined;

  constructor(host: Host, queues: Queues, warn: (text: string) => void, storing?: Storing) {
    this.#parts = scheduleParts(host, queues, warn, {
      firstLike: ({ name, pattern }) => {
        const [first] = this.#alike.get(name)?.get(pattern) ?? [];
        return first;
      },
    });
    this.#warn = warn;
    this.#storing = storing;
    this.#changes = storing && new ScheduleChanges(host.clock, storing.store, warn);
  }

  get #store(): ScheduleStore {
    if (this.#storing) return this.#storing.store;
    throw new OptionError("Only the tasks of openCluster can store schedules. Use `await cluster.tasks()`.");
  }

  /** Throws `OptionError` and `NotKeptError` now, because there is no caller at the scheduled time. */
  declare(name: string, pattern: string, input: unknown, options: ScheduleOptions | undefined): Schedule {
    const { queues, clock, timetable } = this.#parts;
    const warn = this.#warn;
    queues.existing(name);
    const encoded = inputs.encode(input);
    const { stored: isStored = this.#storing?.isDefault, ...chosen } = chooseScheduleOptions(options ?? {});
    let declaration = compact({ name, pattern, input, ...chosen });
    if (isStored && this.#store)
      declaration = compact({ ...withLocalZone(declaration), input: inputs.decode(encoded) });
    if (this.#firingCount === 0) timetable.trustClock();
    const identity = identityOf(declaration);
    const runs = isStored ? undefined : new ScheduledRuns(this.#parts, declaration, identity);
    const times = runs?.times ?? new CronTimes(pattern, zoneOf(declaration));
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
    // An object from a literal with a spread would take more memory.
    const dispose = (): void => this.#release(declared);
    return isStored && stored ? { stored, [Symbol.dispose]: dispose } : { [Symbol.dispose]: dispose };
  }

  #enter(declared: Declared): void {
    const { identity, declaration, runs } = declared;
    const [earlier] = this.#byIdentity.get(identity);
    // The cluster keeps only the latest version of a stored schedule.
    if (!runs && earlier && versionOf(earlier.declaration) !== versionOf(declaration))
      for (const other of this.#byIdentity.get(identity)) if (!other.runs) this.#leave(other);
    this.#all.add(declared);
    this.#byIdentity.add(identity, declared);
    this.#changes?.setDeclared(identity, true);
    if (runs === undefined) return;
    if (this.#firingCount++ === 0) this.#endKeepAlive = this.#storing?.store.keepAlive?.();
    const { name, pattern, id } = declaration;
    if (id !== undefined) return;
    if (!this.#alike.has(name)) this.#alike.set(name, new MultiMap());
    this.#alike.get(name)!.add(pattern, runs);
  }

  #leave(declared: Declared): void {
    const { identity, declaration, runs } = declared;
    if (!this.#all.delete(declared)) return;
    this.#byIdentity.delete(identity, declared);
    this.#changes?.setDeclared(identity, this.#byIdentity.has(identity));
    if (runs === undefined) return;
    runs.stop();
    if (--this.#firingCount === 0) this.#endKeepAlive?.();
    const alike = this.#alike.get(declaration.name);
    alike?.delete(declaration.pattern, runs);
    if (alike?.size === 0) this.#alike.delete(declaration.name);
  }

  #release(declared: Declared): void {
    if (!this.#all.has(declared)) return;
    this.#leave(declared);
    if (!declared.runs && !this.#byIdentity.has(declared.identity))
      void this.#changes?.add("release", declared.declaration, declared.bytes);
  }

  list(): ScheduleInfo[] {
    const wall = this.#parts.clock.wall();
    const local = localZone();
    let calculated = 0;
    return Array.from(this.#all, ({ declaration, times }) => {
      const { name, pattern, input } = declaration;
      const timeZone = zoneOf(declaration) ?? local;
      return times.knows(wall) || ++calculated <= calculatedMax
        ? { name, pattern, timeZone, input, nextRun: dateOf(times.after(wall)) }
        : new LazyInfo(declaration, timeZone, times, wall);
    });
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
        // The default time limit applies to each page.
        const left = wait.timeoutMs === undefined && after !== "" ? { ...wait, timeoutMs } : time.left;
        const page = await this.#store.list(name, after, left);
        for (const { identity, declaration, at } of page.schedules) {
          await this.#parts.turns.take();
          const {
            id = identity,
            name,
            pattern,
            input,
            overlap,
            catchUp,
            key,
            priority,
            ttlMs,
          } = compact(declaration);
          const timeZone = zoneOf(declaration) ?? localZone();
          const nextRun = dateOf(new CronTimes(pattern, timeZone).after(this.#parts.clock.wall()));
          const storedAt = new Date(at);
          all.push({
            name,
            pattern,
            timeZone,
            input,
            nextRun,
            id,
            overlap,
            catchUp,
            key,
            priority,
            ttlMs,
            ...(declaration.tags && { tags: declaration.tags }),
            storedAt,
          });
        }
        after = page.next;
      }
    } finally {
      release?.();
    }
    return all;
  }

  async remove(name: string, id: string, wait: Wait): Promise<boolean> {
    this.#parts.queues.existing(name);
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
    return wasStored || own.some(({ runs }) => runs);
  }

  /** Stops the schedules that this process fires, and waits for the jobs and schedules that it is storing. */
  async stop(time: Deadline): Promise<void> {
    const { clock, due } = this.#parts;
    for (const { runs } of this.#all) runs?.stop();
    for (const known of [this.#all, this.#byIdentity, this.#alike]) known.clear();
    if (this.#firingCount > 0) this.#endKeepAlive?.();
    this.#firingCount = 0;
    const within = (step: Promise<unknown>, msMax: number): Promise<boolean> =>
      endsWithin(clock, step, { ...time.left, timeoutMs: Math.min(msMax, time.timeoutMs) });
    await Promise.all([
      within(due.idle, addingMsMax).finally(() => due.clear()),
      this.#changes && within(this.#changes.settled(), timeoutMs),
    ]);
    this.#changes?.stop();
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

function withLocalZone(declaration: Declaration): Declaration {
  return zoneOf(declaration) === undefined ? { ...declaration, localZone: localZone() } : declaration;
}
