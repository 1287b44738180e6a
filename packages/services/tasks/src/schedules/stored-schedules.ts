import { asRunningWork, type Clock, type Deadline, OptionError } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { Turns } from "../turns.ts";
import { compact, type Declaration, identityOf, identityOfId, versionOf, zoneOf } from "./declaration.ts";
import { type Entry, RecordQueue } from "./record-queue.ts";
import { ScheduleIndex } from "./schedule-index.ts";

/** A stored schedule. The latest record of each identity counts. */
export interface ScheduleRecord {
  readonly kind: "schedule";
  readonly identity: string;
  readonly version: string;
  readonly declaration: Declaration;
  /** When the record was stored. */
  readonly at: number;
  /** If the record continues the times of earlier records: the number and the time of the first. */
  readonly first?: { readonly id: number; readonly at: number } | undefined;
}

/**
 * From now on, the schedule fires only while a process that has declared it is connected. The record names one message, so it
 * cannot affect a declaration that another node stores at the same time.
 */
interface Retirement {
  readonly kind: "retired";
  readonly identity: string;
  readonly record: number;
  readonly at: number;
}

/** The schedules in the messages up to `upTo` have added their runs up to the time `at`. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly at: number;
  readonly upTo: number;
  readonly node: string;
}

type Body = ScheduleRecord | Retirement | Checkpoint;
export type Stored = Entry<ScheduleRecord>;

/** `store`: stores the schedule. `replace`: only retires the schedules that storing would replace. `release`: retires it. */
export type Action = "store" | "replace" | "release";

/** How far the schedules of one name without an `id` were compared with those that a process declares. */
export interface Search {
  /** The process declared the schedules in the messages up to this one, or they were retired. */
  upTo: number;
  /** The schedules that the process has stopped declaring since then. */
  readonly dropped: Set<string>;
}

/** The process that makes a change. */
export interface Changer {
  /** Protects a schedule from being retired. */
  readonly isNeeded: (identity: string) => boolean;
  /** By name. Lasts from one change to the next. */
  readonly searches: Map<string, Search>;
}

const schedulesMax = 100_000;
const putMax = 1_000;
/** A process may declare its schedules one after the other. A schedule that returns within this time misses no run. */
const returnMs = 60_000;
/** A retired schedule is deleted after this time, unless a node has renewed its retirement. */
const retiredMs = 86_400_000;
const renewMs = 3_600_000;

function keyOf(body: Body): string | undefined {
  if (body.kind === "schedule") return body.identity;
  if (body.kind === "retired") return `retired ${body.record}`;
  return body.kind === "checkpoint" ? body.kind : undefined;
}

function compactRecord(body: Body): Body {
  if (body.kind !== "schedule") return body;
  const { identity, version, at, first } = body;
  return { kind: "schedule", identity, version, declaration: compact(body.declaration), at, first };
}

/** A node's copy of the stored schedules, and the rules for changing them. */
export class StoredSchedules {
  readonly records: RecordQueue<Body>;
  /** By identity. Includes retired schedules. */
  readonly all: Map<string, Stored> = new Map();
  /** The highest number of a schedule's message. */
  lastId = 0;
  readonly index: ScheduleIndex<Stored> = new ScheduleIndex();
  readonly #clock: Clock;
  readonly #turns: Turns;
  /** The identity of each retired record. */
  readonly #retired: Map<number, string> = new Map();
  #changing: Promise<unknown> = Promise.resolve();

  constructor(clock: Clock, queues: Queues, onChange: (identity: string) => void) {
    this.#clock = clock;
    this.#turns = new Turns(clock, 500);
    this.records = new RecordQueue<Body>(clock, queues, {
      name: "coterie.stored-schedules",
      keyOf,
      compact: compactRecord,
      onChange: (body) => {
        if (body.kind === "checkpoint") return;
        this.#index(body);
        onChange(body.identity);
      },
    });
  }

  #index(body: ScheduleRecord | Retirement): void {
    const { identity } = body;
    if (body.kind === "retired" && this.#retirementOf(body.record)) this.#retired.set(body.record, identity);
    else if (body.kind === "retired") this.#retired.delete(body.record);
    const stored = this.records.entriesOf(identity).at(-1) as Stored | undefined;
    const before = this.all.get(identity);
    if (before) this.index.delete(before);
    if (stored && !this.isRetired(stored)) this.index.add(stored);
    if (stored) this.all.set(identity, stored);
    else this.all.delete(identity);
    this.lastId = Math.max(this.lastId, stored?.id ?? 0);
  }

  #retirementOf(record: number): Entry<Body> | undefined {
    return this.records.entriesOf(`retired ${record}`).at(-1);
  }

  isRetired({ id }: Stored): boolean {
    return this.#retired.has(id);
  }

  get checkpoint(): Checkpoint | undefined {
    return this.records.entriesOf("checkpoint").at(-1)?.body as Checkpoint | undefined;
  }

  #current(identity: string): Stored | undefined {
    const stored = this.all.get(identity);
    return stored && !this.isRetired(stored) ? stored : undefined;
  }

  /** Changes run one at a time, so that only the first of many equal declarations writes. */
  async #inTurn<Result>(time: Deadline, change: () => Promise<Result>): Promise<Result> {
    const late = "The stored schedules could not be read in time: is a majority of the voters up?";
    await time.race(this.records.catchUp(), late);
    const earlier = this.#changing;
    const result = time.race(earlier, late).then(change);
    this.#changing = Promise.allSettled([earlier, result]).then(() => {});
    return result;
  }

  /** Writes nothing if nothing changes. Returns the schedules without an `id` that the declarations have replaced. */
  change(
    action: Action,
    declarations: readonly Declaration[],
    changer: Changer,
    time: Deadline,
  ): Promise<Declaration[]> {
    return this.#inTurn(time, async () => {
      const { isNeeded, searches } = changer;
      const added: ScheduleRecord[] = [];
      const retired = new Set<Stored>();
      const searched = new Map<string, Search>();
      const latest = new Map<string, Declaration>();
      for (const declaration of declarations) {
        await this.#turns.take();
        if (action === "store" || this.all.size > 0) latest.set(identityOf(declaration), declaration);
      }
      for (const [identity, declaration] of latest) {
        await this.#turns.take();
        const version = versionOf(declaration);
        const current = this.#current(identity);
        if (current?.body.version === version) {
          if (action === "release" && !isNeeded(identity)) retired.add(current);
          continue;
        }
        if (action === "store") added.push(this.#recordOf(identity, version, declaration));
        else if (action === "replace" && current) retired.add(current);
        if (action === "release" || current) continue;
        for (const other of this.#predecessorsOf(declaration, searches, searched)) {
          if (!isNeeded(other.body.identity)) retired.add(other);
          await this.#turns.take();
        }
      }
      if (this.all.size + added.filter(({ identity }) => !this.all.has(identity)).length > schedulesMax)
        throw new OptionError(`At most ${schedulesMax} schedules can be stored. Remove some of them.`);
      // The retirements come first: a caller that tries again after an error finds its schedule still new.
      await this.#retire([...retired], time);
      for (const [name, { upTo, dropped }] of searched) {
        const search = searches.get(name) ?? { upTo, dropped: new Set() };
        searches.set(name, Object.assign(search, { upTo }));
        for (const identity of dropped) search.dropped.delete(identity);
      }
      await this.put(added, time);
      const replaced = action === "release" ? [] : [...retired];
      return replaced.map(({ body }) => body.declaration).filter(({ id }) => id === undefined);
    });
  }

  /**
   * Yields the schedules that a new schedule may be a later version of. Leaves out those that earlier searches have seen, and
   * notes in `searched` what this search has seen.
   */
  *#predecessorsOf(
    declaration: Declaration,
    searches: ReadonlyMap<string, Search>,
    searched: Map<string, Search>,
  ): Iterable<Stored> {
    const { name, id } = declaration;
    if (searched.has(name) || this.index.nextWithoutId(name, 0) === undefined) return;
    if (id !== undefined) {
      const same = this.#current(identityOf({ ...declaration, id: undefined }));
      if (same) yield same;
      return;
    }
    const search = { upTo: searches.get(name)?.upTo ?? 0, dropped: new Set(searches.get(name)?.dropped) };
    searched.set(name, search);
    for (const identity of search.dropped) if (this.#current(identity)) yield this.#current(identity)!;
    for (
      let next = this.index.nextWithoutId(name, search.upTo);
      next;
      next = this.index.nextWithoutId(name, next.id)
    ) {
      search.upTo = next.id;
      yield next;
    }
  }

  #recordOf(identity: string, version: string, declaration: Declaration): ScheduleRecord {
    const at = Math.floor(this.#clock.wall());
    const record = { kind: "schedule", identity, version, declaration, at } as const;
    const before = this.all.get(identity);
    if (before === undefined || at - (this.#retirementOf(before.id)?.body.at ?? at) > returnMs) return record;
    const timesOf = (one: Declaration): string => [one.pattern, zoneOf(one), one.catchUp].join();
    const isContinued = timesOf(before.body.declaration) === timesOf(declaration);
    return isContinued ? { ...record, first: firstOf(before) } : record;
  }

  #retire(all: readonly Stored[], time: Deadline): Promise<void> {
    const at = Math.floor(this.#clock.wall());
    return this.put(
      all.map(({ id, body }) => ({ kind: "retired", identity: body.identity, record: id, at })),
      time,
    );
  }

  async put(bodies: readonly Body[], time: Deadline): Promise<void> {
    if (bodies.length === 0) return;
    const queue = await this.records.open(time.left);
    // A worker declares its schedules when it starts, and full queues need that worker.
    for (let i = 0; i < bodies.length; i += putMax)
      await asRunningWork(() =>
        queue.putAll(bodies.slice(i, i + putMax), { ...time.left, whenFull: "refuse" }),
      );
    await this.records.update();
  }

  /** `id` is the option of `every`, or the identity of a schedule without that option. `onRemoved` deletes its other records. */
  remove(
    name: string,
    id: string,
    onRemoved: (identity: string) => Promise<void>,
    time: Deadline,
  ): Promise<boolean> {
    return this.#inTurn(time, async () => {
      const stored = this.all.get(identityOfId(name, id)) ?? this.all.get(id);
      if (stored?.body.declaration.name !== name) return false;
      const { identity } = stored.body;
      await this.records.delete(
        this.records.entriesOf(identity).map((entry) => entry.id),
        time.left,
      );
      await onRemoved(identity);
      return true;
    });
  }

  /** Keeps the retired schedules that are still declared from being deleted. */
  async renewRetired(isDeclared: (stored: Stored) => boolean, time: Deadline): Promise<void> {
    const old: Stored[] = [];
    for (const [record, identity] of this.#retired) {
      const stored = this.all.get(identity);
      const ageMs = Math.abs(this.#clock.wall() - this.#retirementOf(record)!.body.at);
      if (stored?.id === record && ageMs > renewMs && isDeclared(stored)) old.push(stored);
      await this.#turns.take();
    }
    await this.#retire(old, time);
  }

  /** Deletes the records that have no effect any more, oldest first. A retirement outlasts its schedule. */
  async deleteOutdated(time: Deadline): Promise<void> {
    const ids = new Set(this.records.replaced);
    for (const [record, identity] of this.#retired) {
      const { id, readAt } = this.#retirementOf(record)!;
      if (this.all.get(identity)?.id !== record) ids.add(id);
      else if (this.#clock.now() - readAt > retiredMs) ids.add(record);
      await this.#turns.take();
    }
    return this.records.delete(
      [...ids].sort((a, b) => a - b),
      time.left,
    );
  }
}

export function firstOf({ id, body }: Stored): { readonly id: number; readonly at: number } {
  return body.first ?? { id, at: body.at };
}
