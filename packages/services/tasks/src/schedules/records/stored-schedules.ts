/// <reference lib="esnext.iterator" />

import { isDeepStrictEqual } from "node:util";
import { asRunningWork, type Deadline } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { Turns } from "../../turns.ts";
import { type Declaration, identityOf, identityOfId, timesOf, titleOf, versionOf } from "../declaration.ts";
import { areApart, jobOf, overlapMsMax, previousOf, rankOf, timeAfter } from "../edits.ts";
import { MultiMap } from "../multi-map.ts";
import type { Action, Changed } from "../schedule-store.ts";
import {
  type Body,
  type Checkpoint,
  compactRecord,
  firstOf,
  isRetirement,
  isSchedule,
  keyOf,
  type Progress,
  type Question,
  type Retirement,
  type ScheduleRecord,
  type Stored,
} from "./record-kinds.ts";
import { type Entry, RecordQueue } from "./record-queue.ts";
import { ScheduleIndex } from "./schedule-index.ts";

/** For schedules that end with their processes, `hold` is like `store`, and `drop` like `release`. `resume` replaces nothing. */
type Change = Action | "hold" | "resume" | "drop";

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
  readonly warn: (text: string) => void;
  /** Differs after a restart. */
  readonly process?: string;
  /** When each schedule was declared. Default: now. */
  readonly times?: ReadonlyMap<Declaration, number>;
}

const schedulesMax = 100_000;
const putMax = 1_000;
/** A process may declare its schedules one after the other. A schedule that returns within this time misses no run. */
const returnMs = 60_000;
/** A retired schedule is deleted after this time, unless a node has renewed its retirement, or it is a link. */
const retiredMs = 86_400_000;
/** More siblings than this come from data, and share no runs. */
const siblingsMax = 20;

/** A copy of the cluster's schedules, and the rules for changing them. */
export class StoredSchedules {
  readonly records: RecordQueue<Body>;
  /** By identity. Includes retired schedules. */
  readonly all: Map<string, Stored> = new Map();
  /** The highest number of a stored schedule's message. */
  lastId = 0;
  /** How many of the schedules outlive their processes. */
  storedCount = 0;
  /** The identities with an open question or skipped runs. */
  readonly flagged: Set<string> = new Set();
  /** Whether records about a deleted schedule may be left. */
  hasOrphans = false;
  readonly index: ScheduleIndex<Stored> = new ScheduleIndex();
  readonly #clock: Clock;
  readonly #turns: Turns;
  /** The identity of each retired record. */
  readonly #retired: Map<number, string> = new Map();
  /** The schedules without an `id`, by their job. Includes retired ones. */
  readonly #byJob: MultiMap<Stored> = new MultiMap();
  /** Since when a process has declared each retired record that waits for its renewal. */
  #declaredSince: ReadonlyMap<number, number> = new Map();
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
        if (!(isSchedule(body) || isRetirement(body))) return this.#flag(body.identity);
        this.#index(body);
        onChange(body.identity);
      },
    });
  }

  #index(body: ScheduleRecord | Retirement): void {
    const { identity } = body;
    if (isRetirement(body) && this.#latest(`retired ${body.record}`))
      this.#retired.set(body.record, identity);
    else if (isRetirement(body)) this.#retired.delete(body.record);
    const stored = this.records.entriesOf(identity).at(-1) as Stored | undefined;
    const before = this.all.get(identity);
    const { declaration } = (stored ?? before)?.body ?? {};
    const job = declaration && declaration.id === undefined && jobOf(declaration);
    if (job && before) this.#byJob.delete(job, before);
    if (job && stored) this.#byJob.add(job, stored);
    if (before) this.index.delete(before);
    if (stored && !this.isRetired(stored)) this.index.add(stored);
    if (stored) this.all.set(identity, stored);
    else this.all.delete(identity);
    this.hasOrphans ||= !stored;
    this.storedCount += Number(stored?.body.kind === "schedule") - Number(before?.body.kind === "schedule");
    if (stored?.body.kind === "schedule") this.lastId = Math.max(this.lastId, stored.id);
  }

  #flag(identity: string): void {
    this.hasOrphans ||= !this.all.has(identity);
    if (
      this.#latest(`question ${identity}`)?.body.kind === "question" ||
      this.progressOf(identity)?.skippedSince
    )
      this.flagged.add(identity);
    else this.flagged.delete(identity);
  }

  #latest<Kind extends Body>(key: string): Entry<Kind> | undefined {
    return this.records.entriesOf(key).at(-1) as Entry<Kind> | undefined;
  }

  retirementOf({ id }: Pick<Stored, "id">): Entry<Retirement> | undefined {
    return this.#latest(`retired ${id}`);
  }

  progressOf(identity: string): Progress | undefined {
    return this.#latest<Progress>(`progress ${identity}`)?.body;
  }

  questionOf({ id, body }: Stored): Entry<Question> | undefined {
    const latest = this.#latest<Question>(`question ${body.identity}`);
    return latest?.body.record === id ? latest : undefined;
  }

  /** The schedule has no run left to add up to this time. */
  doneUntil(stored: Stored): number {
    const { id, at } = firstOf(stored);
    const { checkpoint } = this;
    const isCovered = stored.body.kind === "schedule" && checkpoint && id <= checkpoint.upTo;
    return Math.max(at, isCovered ? checkpoint.at : at, this.progressOf(stored.body.identity)?.at ?? at);
  }

  isRetired({ id }: Stored): boolean {
    return this.#retired.has(id);
  }

  get checkpoint(): Checkpoint | undefined {
    return this.#latest<Checkpoint>("checkpoint")?.body;
  }

  current(identity: string): Stored | undefined {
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

  /** Writes nothing if nothing changes. */
  change(
    action: Change,
    declarations: readonly Declaration[],
    changer: Changer,
    time: Deadline,
  ): Promise<Changed> {
    return this.#inTurn(time, async () => {
      const { isNeeded, searches } = changer;
      const kind = action === "store" ? "schedule" : "held";
      const ends = action === "release" || action === "drop";
      const added: ScheduleRecord[] = [];
      const batch = new MultiMap<Declaration>();
      const skipping: Declaration[] = [];
      const retired = new Map<Stored, Pick<Retirement, "successor" | "process">>();
      const searched = new Map<string, Search>();
      const unknown = new Map<string, Stored | undefined>();
      const refused: [string, string][] = [];
      const latest = new Map<string, Declaration>();
      for (const declaration of declarations) {
        await this.#turns.take();
        latest.set(identityOf(declaration), declaration);
      }
      for (const [identity, declaration] of latest) {
        await this.#turns.take();
        const version = versionOf(declaration);
        const current = this.current(identity);
        const isSame = current?.body.version === version;
        if (ends) {
          const isOwn = isSame && (action === "drop") === (current.body.kind === "held");
          if (isOwn && (action === "drop" || !isNeeded(identity)))
            retired.set(current, declaration.catchUp === "none" ? { process: changer.process } : {});
          continue;
        }
        const at = Math.floor(changer.times?.get(declaration) ?? this.#clock.wall());
        const before = this.all.get(identity);
        const siblings = this.siblingsOf({ identity, declaration });
        const own = siblings.filter(({ body }) => isNeeded(body.identity) || latest.has(body.identity));
        const isEdit = siblings.some((one) => !(own.includes(one) || this.isRetired(one)));
        if (action === "store" && declaration.id === undefined && !before && !isEdit) {
          const { name } = declaration;
          if (!unknown.has(name)) unknown.set(name, await this.#unknownTo(changer, name, latest, searched));
          const other = unknown.get(name);
          if (other) {
            refused.push([identity, refusalOf(other.body)]);
            continue;
          }
        }
        const isBack = current !== undefined && this.wasAway(current, at);
        const others = siblings.filter((one) => !(own.includes(one) || retired.get(one)?.successor));
        const mayEdit = (action === "store" || action === "hold") && (!current || isBack);
        const undone = mayEdit
          ? this.#undoneBy(before, at, (one) => isNeeded(one) || latest.has(one))
          : undefined;
        const edited = undone ?? (mayEdit ? this.#editedBy(declaration, before, others, at) : undefined);
        const skips = isBack && declaration.catchUp === "none";
        if (skips && declaration.addsLate) skipping.push(declaration);
        let beside: string[] | undefined;
        if (declaration.id === undefined) {
          const known = siblings.filter((one) => own.includes(one) || (before && areApart(before, one)));
          const job = jobOf(declaration);
          beside = [...known.map(({ body }) => body.identity), ...few(batch.get(job)).map(identityOf)];
          batch.add(job, declaration);
        }
        for (const one of beside && current && action !== "resume" ? others : [])
          if (one.body.kind === "schedule" && !this.isRetired(one) && !areApart(current!, one))
            if (action === "store" || this.questionOf(one)?.body.kind === "question")
              // A held schedule only ends a sibling for which no process has answered.
              retired.set(one, {});
        const place = { beside, rank: before && !isBack ? rankOf(before) : undefined };
        if (isSame && !edited && !skips && covers(current.body, kind, declaration)) {
          if (beside && own.some((one) => !areApart(current, one)))
            added.push({ ...current.body, ...place, first: firstOf(current) });
          continue;
        }
        if (kind === "held" && current?.body.kind === "schedule") retired.set(current, {});
        if (edited && (undone || declaration.id !== undefined)) retired.set(edited, { successor: identity });
        const record = { kind, identity, version, declaration, at, ...place } as const;
        added.push(skips && !edited ? record : { ...record, ...this.#pastOf(record, edited, changer) });
        if (current || action === "resume" || this.storedCount === 0) continue;
        for (const one of declaration.id === undefined ? others : this.#withoutId(declaration))
          if (one.body.kind === "schedule" && !(retired.has(one) || this.isRetired(one)))
            if (!isNeeded(one.body.identity)) retired.set(one, {});
      }
      if (action === "store" && !this.#haveRoom(added))
        throw new OptionError(`At most ${schedulesMax} schedules can be stored. Remove some of them.`);
      // The retirements come first: a caller that tries again after an error finds its schedule still new.
      const retirements = Array.from(retired, ([stored, why]) => ({ ...this.#retire(stored), ...why }));
      await this.put([...retirements, ...added], time);
      const raced = added.flatMap((own) => (action === "resume" ? [] : this.#overlookedBy(own, changer)));
      await this.put(raced.map(this.#retire, this), time);
      if (skipping.length > 0)
        changer.warn(
          `The ${titleOf(skipping[0]!)}${skipping.length > 1 ? `, like ${skipping.length - 1} more,` : ""} has skipped its runs while no process declared it. To add such runs in future, pass catchUp to every.`,
        );
      for (const [name, { upTo, dropped }] of searched) {
        const search = searches.get(name) ?? { upTo, dropped: new Set() };
        searches.set(name, Object.assign(search, { upTo }));
        for (const identity of dropped) search.dropped.delete(identity);
      }
      const replaced = ends ? [] : [...retired.keys(), ...raced].map(({ body }) => body.declaration);
      const titles = replaced.flatMap((old) => (old.id === undefined ? titleOf(old) : []));
      return { replaced: titles.slice(0, 3), refused };
    });
  }

  /** Links do not count, because they last as long as their successors. */
  #haveRoom(added: readonly ScheduleRecord[]): boolean {
    let count = this.storedCount + added.filter(({ identity }) => !this.all.has(identity)).length;
    for (const [record, identity] of this.#retired) {
      if (count <= schedulesMax) break;
      const stored = this.all.get(identity);
      if (stored?.id === record && stored.body.kind === "schedule" && this.#isLink(stored)) count--;
    }
    return count <= schedulesMax;
  }

  siblingsOf({ identity, declaration }: Pick<ScheduleRecord, "identity" | "declaration">): Stored[] {
    const all = this.#byJob.size === 0 ? [] : few(this.#byJob.get(jobOf(declaration)));
    return all.filter((one) => one.body.identity !== identity && !this.retirementOf(one)?.body.successor);
  }

  /** The siblings that another process has stored just before a new schedule. */
  #overlookedBy(own: ScheduleRecord, { isNeeded }: Changer): Stored[] {
    return (own.beside && own.rank === undefined ? this.siblingsOf(own) : [])
      .filter(({ id, body }) => body.kind === "schedule" && id < (this.all.get(own.identity)?.id ?? 0))
      .filter((one) => !(this.isRetired(one) || isNeeded(one.body.identity)));
  }

  /** Whether a held schedule was listed as undeclared at one of its times up to `at`. */
  wasAway(stored: Stored, at: number): boolean {
    const since = stored.body.kind === "held" && this.questionOf(stored)?.body.listedAt;
    return since ? timeAfter(stored.body.declaration, since) <= at : false;
  }

  /** The successor that a returning schedule replaces in turn. Only one of the two has an `id`, so both would fire. */
  #undoneBy(
    before: Stored | undefined,
    at: number,
    isNeeded: (identity: string) => boolean,
  ): Stored | undefined {
    const identity = before && this.retirementOf(before)?.body.successor;
    const successor = identity && !isNeeded(identity) ? this.current(identity) : undefined;
    return successor?.body.declaration.needsCode && !this.wasAway(successor, at) ? successor : undefined;
  }

  /**
   * Whether a retired record names a successor that a rollback would have to replace. Once that successor adds another job, a
   * schedule that returns without an `id` may as well be its new neighbour.
   */
  #isLink(stored: Stored): boolean {
    const successor = this.retirementOf(stored)?.body.successor;
    const next = successor === undefined ? undefined : this.current(successor)?.body.declaration;
    if (!next?.needsCode) return false;
    const { id, key, input } = stored.body.declaration;
    return id !== undefined || (key === next.key && isDeepStrictEqual(input, next.input));
  }

  /** The sibling after whose last run a new or returning schedule continues. */
  #editedBy(next: Declaration, before: Stored | undefined, others: Stored[], at: number): Stored | undefined {
    return others
      .filter((one) => !(this.isRetired(one) || this.wasAway(one, at)) && one.id > (before?.id ?? 0))
      .filter(({ body }) => next.id === undefined || timesOf(body.declaration) === timesOf(next))
      .sort((a, b) => this.doneUntil(b) - this.doneUntil(a))[0];
  }

  /** The schedule that differs only in having no `id`, if there is one. */
  #withoutId(declaration: Declaration): Stored[] {
    if (this.index.nextWithoutId(declaration.name, 0) === undefined) return [];
    const same = this.current(identityOf({ ...declaration, id: undefined }));
    return same ? [same] : [];
  }

  /**
   * A stored schedule of this name without an `id`, for a job that the process does not declare. A new schedule without an `id`
   * could be its edit or its neighbour. Leaves out those that earlier searches have seen. If it finds none, it notes in `searched`
   * what it has seen.
   */
  async #unknownTo(
    { isNeeded, searches }: Changer,
    name: string,
    changed: ReadonlyMap<string, Declaration>,
    searched: Map<string, Search>,
  ): Promise<Stored | undefined> {
    let jobs: ReadonlySet<string> | undefined;
    const isUnknown = ({ body }: Stored): boolean => {
      if (body.kind !== "schedule" || isNeeded(body.identity)) return false;
      jobs ??= new Set(changed.values().map(jobOf));
      return !jobs.has(jobOf(body.declaration));
    };
    const search = { upTo: searches.get(name)?.upTo ?? 0, dropped: new Set(searches.get(name)?.dropped) };
    for (const identity of search.dropped) {
      const dropped = this.current(identity);
      if (dropped && isUnknown(dropped)) return dropped;
      await this.#turns.take();
    }
    for (
      let next = this.index.nextWithoutId(name, search.upTo);
      next;
      next = this.index.nextWithoutId(name, next.id)
    ) {
      if (isUnknown(next)) return next;
      search.upTo = next.id;
      await this.#turns.take();
    }
    searched.set(name, search);
    return undefined;
  }

  /** Where a new record continues: at an earlier record with the same times, or after the version that it replaces. */
  #pastOf(
    record: ScheduleRecord,
    other: Stored | undefined,
    { process }: Changer,
  ): Pick<ScheduleRecord, "first" | "previous"> {
    const { identity, declaration, at } = record;
    const wall = this.#clock.wall();
    // A version that was replaced at once may still owe the runs of the one before it.
    const doneBy = (old: Stored): number => {
      const added = this.progressOf(old.body.identity)?.at ?? 0;
      const owed = old.body.previous?.missed.find((missed) => missed > added);
      return owed === undefined ? this.doneUntil(old) : owed - 1;
    };
    if (other) {
      const [previous, own] = [previousOf(other.body, record, doneBy(other), wall), other.body.previous];
      // A recent successor has added its runs with the ids of this schedule.
      const isRecent = own?.identity === identity && at <= own.until;
      return { previous: isRecent ? { ...own, missed: previous.missed } : previous };
    }
    const before = this.all.get(identity);
    const ended = before && this.retirementOf(before)?.body;
    const catchesUp = declaration.catchUp !== "none" && !ended?.successor;
    const isOver = ended && (at - ended.at > returnMs || (process && ended.process === process));
    if (!before || (isOver && !catchesUp)) return {};
    if (timesOf(before.body.declaration) === timesOf(declaration))
      return { first: firstOf(before), previous: before.body.previous };
    const [previous, own] = [previousOf(before.body, record, doneBy(before), wall), before.body.previous];
    // A schedule that has just got its `id` still adds its runs with the earlier ids.
    return { previous: own && at <= own.until ? { ...own, missed: previous.missed } : previous };
  }

  #retire({ id, body: { kind, identity } }: Stored): Retirement {
    return {
      kind: kind === "held" ? "ended" : "retired",
      identity,
      record: id,
      at: Math.floor(this.#clock.wall()),
    };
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

  /** Keeps the retired schedules that are still declared from being deleted, and lets the edited ones fire again. */
  async renewRetired(isDeclared: (stored: Stored) => boolean, time: Deadline): Promise<void> {
    const renewed: Retirement[] = [];
    const declaredSince = new Map<number, number>();
    for (const [record, identity] of this.#retired) {
      const [stored, now] = [this.all.get(identity), this.#clock.now()];
      const { at, successor } = this.retirementOf({ id: record })!.body;
      const isOld = Math.abs(this.#clock.wall() - at) > overlapMsMax;
      if (isOld && stored?.id === record && stored.body.kind === "schedule" && isDeclared(stored)) {
        const since = this.#declaredSince.get(record) ?? now;
        // A renewal forgets the successor. But a rollback declares the schedule before it stores it, and must still find that.
        if (successor && now - since < returnMs) declaredSince.set(record, since);
        else renewed.push(this.#retire(stored));
      }
      await this.#turns.take();
    }
    this.#declaredSince = declaredSince;
    await this.put(renewed, time);
  }

  /** Deletes the records that have no effect any more, oldest first. A retirement outlasts its schedule. */
  async deleteOutdated(time: Deadline): Promise<void> {
    const ids = new Set(this.records.replaced);
    for (const [record, identity] of this.#retired) {
      const { id, readAt, body } = this.retirementOf({ id: record })!;
      const stored = this.all.get(identity);
      if (stored?.id !== record) ids.add(id);
      else if (this.#clock.now() - readAt > (body.process ? returnMs : retiredMs) && !this.#isLink(stored))
        ids.add(record);
      await this.#turns.take();
    }
    const unchecked = this.hasOrphans ? this.records.all : [];
    this.hasOrphans = false;
    for (const entries of unchecked) {
      for (const { id, body } of entries) if ("identity" in body && !this.all.has(body.identity)) ids.add(id);
      await this.#turns.take();
    }
    return this.records.delete(
      [...ids].sort((a, b) => a - b),
      time.left,
    );
  }
}

function refusalOf({ identity, declaration }: ScheduleRecord): string {
  return `The stored ${titleOf(declaration)} has no id either, and this process has not declared it. To keep both, give the new one an id, or declare the stored one first. To replace the stored one, call every again after tasks.removeSchedule(${JSON.stringify(declaration.name)}, ${JSON.stringify(identity)}).`;
}

function few<Item>(siblings: Iterable<Item>): Item[] {
  const all: Item[] = [];
  for (const one of siblings) if (all.push(one) > siblingsMax) return [];
  return all;
}

/** Whether a record of the same version makes a new one unnecessary. A stored schedule stays stored. */
function covers(record: ScheduleRecord, kind: ScheduleRecord["kind"], declaration: Declaration): boolean {
  if (record.kind !== kind) return kind === "held";
  return (["addsLate", "needsCode", "isRaw"] as const).every(
    (flag) => declaration[flag] === undefined || declaration[flag] === record.declaration[flag],
  );
}
