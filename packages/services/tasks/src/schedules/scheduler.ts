/// <reference lib="es2026.collection" />
/// <reference lib="esnext.iterator" />
import { Deadline, type Host, StoppedError, withoutContext } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import { type Queues, reasonOf } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { shared, Turns } from "../turns.ts";
import { titleOf } from "./declaration.ts";
import { DueRuns } from "./firing/due-runs.ts";
import { limitWarnings, runsPerTurn, ScheduledRuns, type ScheduleParts } from "./firing/scheduled-runs.ts";
import { Timetable } from "./firing/timetable.ts";
import { type Held, HeldSchedules } from "./held-schedules.ts";
import { MultiMap } from "./multi-map.ts";
import { type Checkpoint, firstOf, type Question, type Stored } from "./records/record-kinds.ts";
import { ScheduleRecords } from "./records/records.ts";
import { cursorOf } from "./records/schedule-index.ts";
import { type Search, StoredSchedules } from "./records/stored-schedules.ts";
import { askMs, type ScheduleProblem, ScheduleStates } from "./schedule-states.ts";
import type { ListedPage, ListedSchedule, ListQuery, ScheduleStore, Versions } from "./schedule-store.ts";
import { askSuccessorMs, hasStopped, needsProcess, reconnectMs, successorsOf } from "./successors.ts";

/** A process that uses the stored schedules. */
export interface Declarer {
  readonly id: string;
  readonly mayRead: (name: string) => boolean;
  readonly mayAdd: (name: string) => boolean;
}

export const ownProcess = ({ id }: Host): Declarer => ({ id, mayRead: () => true, mayAdd: () => true });

interface Declared {
  readonly by: Declarer;
  readonly versions: Versions;
  readonly onReturn: (identities: readonly string[]) => void;
  /** Once the declaration has ended: how many changes of its process had begun by then. */
  endedAfter?: number;
}

const afterChangeMs = 100;
const lookMs = 500;
/** The time between two checkpoints, and between two deletions of outdated records. */
const tidyMs = 5_000;
/** The leader may have no scheduler, so the other schedulers also delete outdated records, at this interval. */
const cleanMs = 60_000;
/** How long the leader may take to write its first checkpoint. */
const patienceMs = 5_000;
const timeoutMs = 10_000;
const page = { countMax: 500, bytesMax: 1_048_576 };
const inputs = values<unknown>();

/**
 * Fires all schedules: the stored ones while this node leads the queues, and the others while this process holds them. Every
 * node of a cluster runs one scheduler. Any other process runs one while it holds a schedule.
 */
export class Scheduler implements Disposable {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #stored: StoredSchedules;
  readonly #held: HeldSchedules;
  readonly #states: ScheduleStates;
  readonly #parts: ScheduleParts;
  readonly #starts: Turns;
  /** The schedules that this node fires, by identity. */
  readonly #firing: Map<string, { readonly stored: Stored; readonly runs: ScheduledRuns }> = new Map();
  /** What this node's process and its clients declare, by identity. */
  readonly #declared: MultiMap<Declared> = new MultiMap();
  /** The declared identities whose stored version may have been replaced. */
  readonly #doubted: Set<string> = new Set();
  readonly #endings: Turns;
  /** The identities that may have to start or stop. */
  readonly #changed: Set<string> = new Set();
  /** Undefined unless this is the scheduler of a node. */
  readonly #unwatch: Cancel | undefined;
  #isInCharge = false;
  #cleanedAt: number;
  #silentLeader: { readonly id: string; readonly since: number } | undefined;
  #tidiedAt: number = Number.NEGATIVE_INFINITY;
  #isTidying = false;
  #nextLook: { readonly at: number; readonly cancel: Cancel } | undefined;
  #cancelAsk: Cancel | undefined;
  #isLooking = false;
  #isClosed = false;
  readonly #send: () => Promise<void> = shared(() => this.#held.send(() => this.#timeOf()));

  /** No run is added before `whenReady` has resolved. With `heldOnly`, stored schedules are left to the nodes. */
  constructor(
    host: Host,
    queues: Queues,
    whenReady: () => Promise<void> = async () => {},
    heldOnly?: { readonly warn: (text: string) => void },
  ) {
    const { clock } = host;
    this.#host = host;
    this.#queues = queues;
    this.#starts = new Turns(clock, runsPerTurn);
    this.#stored = new StoredSchedules(clock, queues, (identity) => this.#onChange(identity));
    this.#endings = new Turns(clock, 10);
    this.#held = new HeldSchedules(clock, this.#stored, (identity) => this.#onChange(identity));
    this.#states = new ScheduleStates(clock, this.#stored);
    this.#cleanedAt = clock.now();
    this.#parts = {
      clock,
      random: host.random,
      queues,
      records: new ScheduleRecords(clock, queues),
      turns: new Turns(clock, runsPerTurn),
      timetable: new Timetable(clock),
      due: new DueRuns(),
      warn: limitWarnings(clock, (text) => (heldOnly ?? host).warn(text)),
      stored: this.#stored,
      states: this.#states,
      confirm: () => whenReady().then(() => this.#stored.records.catchUp()),
    };
    this.#unwatch = heldOnly ? undefined : queues.onChange(() => this.#lookIn(afterChangeMs));
    this.#lookIn(afterChangeMs);
  }

  #timeOf(wait: Wait = {}): Deadline {
    return new Deadline(this.#host.clock, wait, timeoutMs);
  }

  // The next methods are static, so that the exported type of an instance stays the same.

  /** Fires a schedule until `release`. */
  static hold(scheduler: Scheduler, held: Held): void {
    scheduler.#held.add(held);
    scheduler.#lookIn(0);
  }

  static release(scheduler: Scheduler, held: Held, isDisposed: boolean): void {
    // A run may be due before the schedule has had its turn to start.
    if (!isDisposed) scheduler.#restart(held.identity);
    const runs = scheduler.#firing.get(held.identity)?.runs;
    if (runs?.declaration === held.declaration) runs.stop(false);
    scheduler.#held.delete(held, isDisposed);
    scheduler.#restart(held.identity);
    scheduler.#changed.delete(held.identity);
  }

  /** Resolves after an attempt to write the held schedules so far. */
  static sent(scheduler: Scheduler): Promise<void> {
    return scheduler.#send();
  }

  /** Also waits for the runs that are due, and writes how far the schedules have come. Never rejects. */
  static async flush(scheduler: Scheduler): Promise<void> {
    // The clock of a test cluster skips idle polls, but must not skip the next question.
    const { clock } = scheduler.#host;
    scheduler.#cancelAsk?.();
    if (!scheduler.#isClosed)
      scheduler.#cancelAsk = clock.wake(clock.now() + askMs + 1, () => void scheduler.#tidy());
    await Promise.all([scheduler.#send(), scheduler.#parts.due.idle]);
    await scheduler.#stored.put(scheduler.#states.unsaved(), scheduler.#timeOf()).catch(() => {});
  }

  static problems(scheduler: Scheduler): ScheduleProblem[] {
    return scheduler.#states.problems();
  }

  /** Stops a schedule at once, so that it adds no run after it was changed or removed. */
  #onChange(identity: string): void {
    this.#held.doubt(identity);
    if (this.#declared.has(identity)) this.#doubted.add(identity);
    const [firing, toFire] = [this.#firing.get(identity), this.#toFire(identity)];
    if (firing && firing.stored !== toFire) firing.runs.stop();
    if (firing || toFire) this.#changed.add(identity);
    this.#lookIn(0);
  }

  #toFire(identity: string): Stored | undefined {
    const stored = this.#stored.all.get(identity);
    const ended = stored && this.#stored.retirementOf(stored);
    if (stored === undefined || this.#isClosed || ended?.body.successor) return undefined;
    const isServed = stored.body.kind === "schedule" && (ended ? this.#isDeclared(stored) : this.#isInCharge);
    return isServed || this.#held.of(stored) ? stored : undefined;
  }

  /** The running declarations of any version of a schedule. */
  *#declarationsOf({ body }: Stored): Generator<Declared> {
    for (const declared of this.#declared.get(body.identity))
      if (declared.endedAfter === undefined && declared.by.mayAdd(body.declaration.name)) yield declared;
  }

  #isDeclared(stored: Stored): boolean {
    return !this.#declarationsOf(stored).next().done;
  }

  /** A process that stores another version does not count, because that version returns. */
  #isNeededBesides(own: Declarer, stored: Stored): boolean {
    const { identity, version } = stored.body;
    return this.#declarationsOf(stored).some(
      ({ by, versions }) => by.id !== own.id && (versions.get(identity) || version) === version,
    );
  }

  /** Tells each process whose version has no running successor to store it again. Returns the questions that find this out. */
  async #reviewStored(): Promise<Question[]> {
    const { clock } = this.#host;
    const questions = new Map<string, Question>();
    const returning = new Map<Declared, string[]>();
    // Many answers take longer to write.
    const askMs = askSuccessorMs * Math.ceil(this.#doubted.size / 1_000);
    for (const identity of this.#doubted) {
      await this.#starts.take();
      let isSettled = true;
      const stored = this.#stored.all.get(identity);
      const time = { now: clock.now(), wall: Math.floor(clock.wall()), askMs };
      for (const declared of stored ? this.#declarationsOf(stored) : []) {
        const version = declared.versions.get(identity);
        const successors = version ? successorsOf(this.#stored, identity, version) : undefined;
        isSettled &&= successors === undefined && !(version && this.#stored.isRetired(stored!));
        if (!successors?.every(needsProcess)) continue;
        const findings = successors.map((one) => hasStopped(this.#stored, one, time));
        for (const one of findings) if (typeof one === "object") questions.set(one.identity, one);
        if (findings.every((one) => one === true)) returning.getOrInsert(declared, []).push(identity);
      }
      if (isSettled) this.#doubted.delete(identity);
    }
    for (const [{ onReturn }, identities] of returning) onReturn(identities);
    return [...questions.values()];
  }

  #lookIn(ms: number): void {
    const { clock } = this.#host;
    const at = clock.now() + ms;
    if (!this.#unwatch && this.#held.isEmpty) {
      this.#nextLook?.cancel();
      this.#nextLook = undefined;
      return;
    }
    if (this.#isClosed || (this.#nextLook && this.#nextLook.at <= at)) return;
    this.#nextLook?.cancel();
    this.#nextLook = { at, cancel: withoutContext(() => clock.wake(at, () => void this.#look())) };
  }

  async #look(): Promise<void> {
    this.#nextLook = undefined;
    if (this.#isLooking) return this.#lookIn(afterChangeMs);
    this.#isLooking = true;
    void this.#send();
    try {
      await this.#stored.records.update();
      if (this.#followLeader()) for (const identity of this.#stored.all.keys()) this.#changed.add(identity);
      for (const identity of this.#changed) {
        await this.#starts.take();
        this.#changed.delete(identity);
        this.#restart(identity);
      }
      void this.#tidy();
    } catch (error) {
      // The queues are stopping, or are being repaired.
      if (error instanceof StoppedError && !this.#unwatch) this.#isClosed = true;
    }
    this.#isLooking = false;
    // A change of the leader changes no queue.
    if (this.#unwatch && this.#stored.storedCount > 0) this.#lookIn(lookMs);
    else if (this.#stored.all.size > 0 || this.#stored.hasOrphans || !this.#held.isEmpty)
      this.#lookIn(tidyMs);
  }

  /**
   * Returns whether this node must start or stop firing. A leader whose scheduler does not run writes no
   * checkpoint. The other nodes then fire the schedules.
   */
  #followLeader(): boolean {
    const { id, clock } = this.#host;
    const leader = this.#unwatch ? this.#queues.log.status().leader : null;
    if (leader === null) return false;
    if (this.#stored.storedCount === 0 || this.#stored.checkpoint?.node === leader)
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
    const held = this.#held.of(stored);
    const { declaration } = held ?? stored.body;
    const isContinued = before && firstOf(before.stored).id === firstOf(stored).id;
    const { clock } = this.#host;
    const since =
      isContinued && declaration.catchUp === "none"
        ? before.runs.doneUntil(clock.wall())
        : this.#startOf(stored, held);
    if (this.#firing.size === 0) this.#parts.timetable.trustClock();
    try {
      const runs = new ScheduledRuns(this.#parts, declaration, identity, since, stored.body.previous);
      this.#firing.set(identity, { stored, runs });
    } catch (error) {
      // Another version of Node.js may know other time zones.
      this.#parts.warn(() => `This process cannot fire the ${titleOf(declaration)}: ${reasonOf(error)}`);
    }
  }

  /** The queues drop the runs that another node has added since this time, because they have the same ids. */
  #startOf(stored: Stored, held: Held | undefined): number {
    const { at } = firstOf(stored);
    const { catchUp, addsLate } = (held ?? stored.body).declaration;
    if (catchUp !== "none") return at;
    if (this.#stored.isRetired(stored)) return Math.max(at, this.#host.clock.wall() - reconnectMs);
    const done = this.#stored.doneUntil(stored);
    return stored.body.kind === "held" && !addsLate ? Math.max(done, held!.since) : done;
  }

  async #tidy(): Promise<void> {
    const { clock } = this.#host;
    if (this.#isTidying || this.#isClosed || clock.now() < this.#tidiedAt + tidyMs) return;
    this.#isTidying = true;
    this.#tidiedAt = clock.now();
    const time = this.#timeOf();
    const isDeclared = (stored: Stored): boolean => {
      const { kind, identity, version } = stored.body;
      const isSame = ({ versions }: Declared): boolean => versions.get(identity) === version;
      if (this.#held.of(stored)?.version === version) return true;
      return kind === "schedule" && this.#declarationsOf(stored).some(isSame);
    };
    try {
      const calls = await this.#states.rollCall(isDeclared, this.#isInCharge);
      const aboutStored = await this.#reviewStored();
      const progress = this.#states.unsaved();
      const questions = [...aboutStored, ...this.#held.review(this.#parts.warn)];
      void this.#send();
      await this.#stored.put(
        [...questions, ...calls, ...progress, ...this.#checkpoint(progress.length > 0)],
        time,
      );
      if (this.#isInCharge || clock.now() > this.#cleanedAt + cleanMs) {
        this.#cleanedAt = clock.now();
        await this.#stored.deleteOutdated(time);
      }
      await this.#stored.renewRetired((stored) => this.#isDeclared(stored), time);
    } catch {
      // There is no majority. The next look tries again.
    }
    this.#isTidying = false;
  }

  #checkpoint(hasAdvanced: boolean): Checkpoint[] {
    const { id: node, clock } = this.#host;
    const isUnannounced = this.#silentLeader?.id === node;
    // A schedule that has yet to start may have runs to add.
    if (!this.#isInCharge || this.#stored.storedCount === 0 || this.#changed.size > 0) return [];
    if (!(hasAdvanced || isUnannounced)) return [];
    const wall = Math.floor(clock.wall());
    let at = wall;
    for (const { runs } of this.#firing.values())
      if (runs.declaration.catchUp === "none") at = Math.min(at, runs.doneUntil(wall));
    return [{ kind: "checkpoint", at, upTo: this.#stored.lastId, node }];
  }

  /** The caller must check that the process may add the names that it changes or removes. */
  storeFor(by: Declarer = ownProcess(this.#host)): ScheduleStore {
    const searches = new Map<string, Search>();
    const changes = new Set<Promise<unknown>>();
    const warn = (text: string): void => this.#parts.warn(() => text);
    let changeCount = 0;
    return {
      declare: (versions, onReturn) => {
        const declared: Declared = { by, versions, onReturn };
        for (const identity of versions.keys()) this.#declared.add(identity, declared);
        for (const [identity, version] of versions) {
          const known = this.#stored.all.get(identity)?.body;
          if (version && known && (known.version !== version || known.kind === "held"))
            this.#doubted.add(identity);
          this.#onDeclared(identity);
        }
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
            ? this.#isNeededBesides(by, this.#stored.all.get(identity)!)
            : this.#declares(by, identity, number);
        const changer = { isNeeded, searches, warn };
        const change = this.#stored.change(action, declarations, changer, this.#timeOf(wait));
        changes.add(change);
        return change.finally(() => changes.delete(change));
      },
      list: (name, after, wait, all) => this.#list({ name, after, all }, by, this.#timeOf(wait)),
      remove: (name, id, wait) => {
        const time = this.#timeOf(wait);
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
    for (const identity of this.#isClosed ? [] : declared.versions.keys()) {
      this.#declared.delete(identity, declared);
      this.#onDeclared(identity);
      const declaration = this.#stored.all.get(identity)?.body.declaration;
      if (declaration && declaration.id === undefined && !this.#declares(declared.by, identity))
        searches.get(declaration.name)?.dropped.add(identity);
    }
  }

  async #list({ name, after, all }: ListQuery, by: Declarer, time: Deadline): Promise<ListedPage> {
    const { index, records } = this.#stored;
    await time.race(records.catchUp(), "The stored schedules could not be read in time.");
    const schedules: ListedSchedule[] = [];
    let bytes = 0;
    for (const stored of index.list(name, after, by.mayRead)) {
      const { identity, declaration, at, kind } = stored.body;
      if (kind === "held" && !all) continue;
      const { lastRun, skippedSince } = this.#states.progressOf(identity) ?? {};
      const undeclaredSince = this.#states.undeclaredSince(stored);
      const state = { isHeld: kind === "held", lastRun, skippedSince, undeclaredSince };
      const copy = inputs.encode(declaration.input);
      bytes += copy.length;
      schedules.push({ identity, at, ...state, declaration: { ...declaration, input: inputs.decode(copy) } });
      if (bytes > page.bytesMax || schedules.length === page.countMax)
        return { schedules, next: cursorOf(stored) };
    }
    return { schedules, next: undefined };
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#unwatch?.();
    this.#cancelAsk?.();
    this.#nextLook?.cancel();
    for (const { runs } of this.#firing.values()) runs.stop();
    for (const known of [this.#firing, this.#declared, this.#doubted, this.#parts.due]) known.clear();
  }
}
