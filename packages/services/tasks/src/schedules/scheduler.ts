import { type Cancel, Deadline, type Host, type Wait, withoutContext } from "@coterie/host";
import { type Queues, reasonOf } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { Turns } from "../turns.ts";
import { titleOf } from "./declaration.ts";
import { MultiMap } from "./multi-map.ts";
import { cursorOf } from "./schedule-index.ts";
import type { ListedPage, ListedSchedule, ScheduleStore } from "./schedule-store.ts";
import { runsPerTurn, ScheduledRuns, type ScheduleParts, scheduleParts } from "./scheduled-runs.ts";
import { firstOf, type Search, type Stored, StoredSchedules } from "./stored-schedules.ts";

/** A process that uses the stored schedules. */
export interface Declarer {
  readonly id: string;
  readonly mayRead: (name: string) => boolean;
  readonly mayAdd: (name: string) => boolean;
}

interface Declared {
  readonly by: Declarer;
  readonly identities: readonly string[];
  /** Once the declaration has ended: how many changes of its process had begun by then. */
  endedAfter?: number;
}

const afterChangeMs = 100;
const lookMs = 500;
/** The time between two checkpoints, and between two deletions of outdated records. */
const tidyMs = 5_000;
/** How long the leader may take to write its first checkpoint. */
const patienceMs = 5_000;
/** A client may need this long to move to another node. */
const reconnectMs = 10_000;
const timeoutMs = 10_000;
const page = { countMax: 500, bytesMax: 1_048_576 };
const inputs = values<unknown>();

/** Fires the stored schedules while this node leads the queues. Every node runs one scheduler. */
export class Scheduler implements Disposable {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #stored: StoredSchedules;
  readonly #parts: ScheduleParts;
  readonly #starts: Turns;
  /** The schedules that this node fires, by identity. */
  readonly #firing: Map<string, { readonly stored: Stored; readonly runs: ScheduledRuns }> = new Map();
  /** What this node's process and its clients declare, by identity. */
  readonly #declared: MultiMap<Declared> = new MultiMap();
  readonly #endings: Turns;
  /** The identities that may have to start or stop. */
  readonly #changed: Set<string> = new Set();
  readonly #unwatch: Cancel;
  #isInCharge = false;
  #hasAdvanced = false;
  #silentLeader: { readonly id: string; readonly since: number } | undefined;
  #tidiedAt: number = Number.NEGATIVE_INFINITY;
  #isTidying = false;
  #nextLook: { readonly at: number; readonly cancel: Cancel } | undefined;
  #isLooking = false;
  #isClosed = false;

  /** No run is added before `whenReady` has resolved. */
  constructor(host: Host, queues: Queues, whenReady: () => Promise<void> = async () => {}) {
    const { clock } = host;
    this.#host = host;
    this.#queues = queues;
    this.#starts = new Turns(clock, runsPerTurn);
    this.#stored = new StoredSchedules(clock, queues, (identity) => this.#onChange(identity));
    this.#endings = new Turns(clock, 10);
    this.#parts = scheduleParts(host, queues, (text) => host.warn?.(text), {
      firstLike: () => undefined,
      stored: {
        confirm: () => whenReady().then(() => this.#stored.records.catchUp()),
        onAdvance: () => {
          this.#hasAdvanced = true;
        },
      },
    });
    this.#unwatch = queues.onChange(() => this.#lookIn(afterChangeMs));
    this.#lookIn(afterChangeMs);
  }

  /** Stops a schedule at once, so that it adds no run after it was changed or removed. */
  #onChange(identity: string): void {
    const firing = this.#firing.get(identity);
    if (firing && firing.stored !== this.#toFire(identity)) firing.runs.stop();
    if (!(firing || this.#toFire(identity))) return this.#lookIn(0);
    this.#changed.add(identity);
    this.#lookIn(0);
  }

  #toFire(identity: string): Stored | undefined {
    const stored = this.#stored.all.get(identity);
    if (stored === undefined || this.#isClosed) return undefined;
    return (this.#stored.isRetired(stored) ? this.#isDeclared(stored) : this.#isInCharge)
      ? stored
      : undefined;
  }

  #isDeclared({ body }: Stored, except?: Declarer): boolean {
    for (const { by, endedAfter } of this.#declared.get(body.identity))
      if (endedAfter === undefined && by.id !== except?.id && by.mayAdd(body.declaration.name)) return true;
    return false;
  }

  #lookIn(ms: number): void {
    const { clock } = this.#host;
    const at = clock.now() + ms;
    if (this.#isClosed || (this.#nextLook && this.#nextLook.at <= at)) return;
    this.#nextLook?.cancel();
    this.#nextLook = { at, cancel: withoutContext(() => clock.wake(at, () => void this.#look())) };
  }

  async #look(): Promise<void> {
    this.#nextLook = undefined;
    if (this.#isLooking) return this.#lookIn(afterChangeMs);
    this.#isLooking = true;
    try {
      await this.#stored.records.update();
      if (this.#followLeader())
        for (const identity of this.#stored.all.keys()) {
          await this.#starts.take();
          this.#restart(identity);
        }
      for (const identity of this.#changed) {
        await this.#starts.take();
        this.#changed.delete(identity);
        this.#restart(identity);
      }
      void this.#tidy();
    } catch {
      // The queues are stopping, or are being repaired.
    }
    this.#isLooking = false;
    // A change of the leader changes no queue.
    if (this.#stored.all.size > 0) this.#lookIn(lookMs);
  }

  /**
   * Returns whether this node must start or stop firing. A leader of an earlier release has no scheduler, and writes no
   * checkpoint. The other nodes then fire the schedules.
   */
  #followLeader(): boolean {
    const { id, clock } = this.#host;
    const { leader } = this.#queues.log.status();
    if (leader === null) return false;
    if (this.#stored.all.size === 0 || this.#stored.checkpoint?.node === leader)
      this.#silentLeader = undefined;
    else if (this.#silentLeader?.id !== leader) this.#silentLeader = { id: leader, since: clock.now() };
    const isInCharge = leader === id || clock.now() - (this.#silentLeader?.since ?? Infinity) > patienceMs;
    if (isInCharge === this.#isInCharge) return false;
    this.#isInCharge = isInCharge;
    this.#tidiedAt = Number.NEGATIVE_INFINITY;
    return true;
  }

  #restart(identity: string): void {
    const stored = this.#toFire(identity);
    const before = this.#firing.get(identity);
    if (before && before.stored === stored && !before.runs.isStopped) return;
    before?.runs.stop();
    this.#firing.delete(identity);
    if (stored === undefined) return;
    const { declaration } = stored.body;
    const isContinued = before && firstOf(before.stored).id === firstOf(stored).id;
    const { clock } = this.#host;
    const since =
      isContinued && declaration.catchUp === "none"
        ? before.runs.doneUntil(clock.wall())
        : this.#startOf(stored);
    if (this.#firing.size === 0) this.#parts.timetable.trustClock();
    try {
      const runs = new ScheduledRuns(this.#parts, declaration, stored.body.identity, since);
      this.#firing.set(identity, { stored, runs });
    } catch (error) {
      // Another version of Node.js may know other time zones.
      this.#parts.warn(() => `This node cannot fire the stored ${titleOf(declaration)}: ${reasonOf(error)}`);
    }
  }

  /** The queues drop the runs that another node has added since this time, because they have the same ids. */
  #startOf(stored: Stored): number {
    const { id, at } = firstOf(stored);
    const { checkpoint } = this.#stored;
    if (stored.body.declaration.catchUp !== "none") return at;
    if (this.#stored.isRetired(stored)) return Math.max(at, this.#host.clock.wall() - reconnectMs);
    return checkpoint && id <= checkpoint.upTo ? Math.max(at, checkpoint.at) : at;
  }

  async #tidy(): Promise<void> {
    const { clock } = this.#host;
    if (this.#isTidying || this.#isClosed || clock.now() < this.#tidiedAt + tidyMs) return;
    this.#isTidying = true;
    this.#tidiedAt = clock.now();
    const time = new Deadline(clock, { timeoutMs });
    try {
      if (this.#isInCharge)
        await Promise.all([this.#writeCheckpoint(time), this.#stored.deleteOutdated(time)]);
      await this.#stored.renewRetired((stored) => this.#isDeclared(stored), time);
    } catch {
      // There is no majority, or a member runs an earlier release. The next look tries again.
    }
    this.#isTidying = false;
  }

  async #writeCheckpoint(time: Deadline): Promise<void> {
    const { id: node, clock } = this.#host;
    const isUnannounced = this.#silentLeader?.id === node;
    if (!(this.#hasAdvanced || isUnannounced)) return;
    this.#hasAdvanced = false;
    const [wall, upTo] = [Math.floor(clock.wall()), this.#stored.lastId];
    let at = wall;
    for (const { runs } of this.#firing.values())
      if (runs.declaration.catchUp === "none") at = Math.min(at, runs.doneUntil(wall));
    try {
      await this.#stored.put([{ kind: "checkpoint", at, upTo, node }], time);
    } catch (error) {
      this.#hasAdvanced = true;
      throw error;
    }
  }

  /** The caller must check that the process may add the names that it changes or removes. Default: this node's process. */
  storeFor(by: Declarer = { id: this.#host.id, mayRead: () => true, mayAdd: () => true }): ScheduleStore {
    const searches = new Map<string, Search>();
    const changes = new Set<Promise<unknown>>();
    let changeCount = 0;
    const timeOf = (wait: Wait): Deadline => new Deadline(this.#host.clock, wait, timeoutMs);
    return {
      declare: (identities) => {
        const declared: Declared = { by, identities };
        for (const identity of identities) this.#declared.add(identity, declared);
        for (const identity of identities) this.#onDeclared(identity);
        return () => {
          if (declared.endedAfter !== undefined) return;
          declared.endedAfter = changeCount;
          // The connection may end before its changes are made.
          void Promise.allSettled(changes).then(() => this.#forget(declared, searches));
        };
      },
      change: async (action, declarations, wait) => {
        const number = ++changeCount;
        const isNeeded = (identity: string): boolean =>
          action === "release"
            ? this.#isDeclared(this.#stored.all.get(identity)!, by)
            : this.#declares(by, identity, number);
        const change = this.#stored.change(action, declarations, { isNeeded, searches }, timeOf(wait));
        changes.add(change);
        return (await change.finally(() => changes.delete(change))).slice(0, 3).map(titleOf);
      },
      list: (name, after, wait) => this.#list(name, after, by, timeOf(wait)),
      remove: (name, id, wait) => {
        const time = timeOf(wait);
        return this.#stored.remove(name, id, (identity) => this.#parts.records.forget(identity, time), time);
      },
    };
  }

  /** Whether a process declares a schedule, or did so when its change with this number began. */
  #declares(by: Declarer, identity: string, change: number = Number.POSITIVE_INFINITY): boolean {
    for (const declared of this.#declared.get(identity))
      if (declared.by === by && (declared.endedAfter ?? change) >= change) return true;
    return false;
  }

  #onDeclared(identity: string): void {
    const stored = this.#stored.all.get(identity);
    if (stored && this.#stored.isRetired(stored)) this.#onChange(identity);
  }

  async #forget(declared: Declared, searches: ReadonlyMap<string, Search>): Promise<void> {
    if (!this.#isClosed) await this.#endings.take();
    for (const identity of this.#isClosed ? [] : declared.identities) {
      this.#declared.delete(identity, declared);
      this.#onDeclared(identity);
      const declaration = this.#stored.all.get(identity)?.body.declaration;
      if (declaration && declaration.id === undefined && !this.#declares(declared.by, identity))
        searches.get(declaration.name)?.dropped.add(identity);
    }
  }

  async #list(name: string | undefined, after: string, by: Declarer, time: Deadline): Promise<ListedPage> {
    const { index, records } = this.#stored;
    await time.race(records.catchUp(), "The stored schedules could not be read in time.");
    const schedules: ListedSchedule[] = [];
    let bytes = 0;
    for (const stored of index.list(name, after, by.mayRead)) {
      const { identity, declaration, at } = stored.body;
      const copy = inputs.encode(declaration.input);
      bytes += copy.length;
      schedules.push({ identity, at, declaration: { ...declaration, input: inputs.decode(copy) } });
      if (bytes > page.bytesMax || schedules.length === page.countMax)
        return { schedules, next: cursorOf(stored) };
    }
    return { schedules, next: undefined };
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#unwatch();
    this.#nextLook?.cancel();
    for (const { runs } of this.#firing.values()) runs.stop();
    for (const known of [this.#firing, this.#declared, this.#parts.due]) known.clear();
  }
}
