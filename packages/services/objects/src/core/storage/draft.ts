import type { Condition, Step } from "@coterie/store";
import type { Outcome } from "../calls/outcome.ts";
import { blocksKept, idEntry, type Path } from "../calls/recent-ids.ts";
import { type CallId, remember } from "../calls/sessions.ts";
import { dueValue, type List, lists, type ObjectKeys } from "../keys.ts";
import { callEntriesMax, commitBytes } from "../limits.ts";
import { byteLength } from "../values/json.ts";
import {
  dueAt,
  encodeRecord,
  isPurgeable,
  type ObjectRecord,
  purged,
  purgeTime,
  type Span,
} from "./record.ts";
import { addToPages } from "./stream-pages.ts";

/** What one method has changed. */
export interface Changes {
  readonly version: number;
  /** Null if the object is deleted. */
  readonly state: string | null;
  readonly absent?: ObjectRecord["absent"];
  readonly alarm: number | null;
  /** Whether the alarm was set, cleared or handled. */
  readonly isAlarmNew: boolean;
  readonly firstItem: number;
  readonly items: readonly string[];
  readonly broadcasts: readonly string[];
  /** New values of keys outside the object; null deletes a key. */
  readonly outer?: ReadonlyMap<string, string | null> | undefined;
}

export interface Commit {
  readonly txn: { readonly if: readonly Condition[]; readonly do: readonly Step[] };
  /** The record that is stored if the transaction succeeds; null if it removes the record. */
  readonly record: ObjectRecord | null;
  /** Whether the commit deletes the object or items, and adds no items. A full store should accept it. */
  readonly makesRoom: boolean;
}

/** The entries of one list that a commit removes from the store. The store limits the changes of a transaction. */
export const sweepMax = 10_000;

/** A stored record, and the changes of the calls that the next commit contains. */
export class Draft {
  readonly keys: ObjectKeys;
  readonly stored: ObjectRecord;
  /** The revision of the stored record; 0 if there is none. */
  readonly revision: number;
  record: ObjectRecord;
  /** The new entries, which follow the stored ones. */
  readonly added: Readonly<Record<List, string[]>> = { i: [], b: [], r: [], h: [] };
  /** New values of keys outside the object. Only commits of this object change them. */
  readonly outer: Map<string, string | null> = new Map();
  /** What must hold for the commit, besides the revision of the record. */
  readonly conditions: Condition[] = [];
  /** Whether work that was due has ended. The index then forgets the lost attempts of that work. */
  hasEndedDue = false;
  #bytes = 0;

  constructor(keys: ObjectKeys, stored: ObjectRecord, revision: number) {
    this.keys = keys;
    this.stored = stored;
    this.record = stored;
    this.revision = revision;
  }

  get isFull(): boolean {
    const { i, b, r } = this.added;
    return this.#bytes >= commitBytes || i.length + b.length + r.length >= callEntriesMax;
  }

  /** Lets the commit remove deleted entries, and after `purgeAt` the record. Numbers may then begin again, so no call can follow. */
  cleanUp(now: number): void {
    const { record } = this;
    if (this.revision > 0 && isPurgeable(record, now)) this.record = purged(record);
    else if (dueAt(record) === 0) this.record = { ...record };
    this.#bytes = commitBytes;
  }

  /** With `keepsStream`, the broadcasts of the last 2 MiB stay too. */
  apply(changes: Changes, broadcastsKept: number, keepsStream = false): void {
    const { version, state, absent, alarm, isAlarmNew, firstItem } = changes;
    const [swept, , last] = this.#append("i", changes.items, Number.POSITIVE_INFINITY);
    const kept = keepsStream ? this.#growStream(changes.broadcasts, broadcastsKept) : broadcastsKept;
    const b = this.#append("b", changes.broadcasts, kept);
    for (const [key, value] of changes.outer ?? []) {
      this.outer.set(key, value);
      this.#bytes += entryBytes(this.keys, key + (value ?? ""));
    }
    const retry = isAlarmNew ? null : this.record.retry;
    this.record = { ...this.record, version, state, absent, alarm, retry, i: [swept, firstItem, last], b };
  }

  /** Returns how many broadcasts stay. Their sizes are counted only once there are more than `keptMin`. */
  #growStream(broadcasts: readonly string[], keptMin: number): number {
    const [, first, last] = this.record.b;
    const end = last + 1 + broadcasts.length;
    if (end - first <= keptMin || broadcasts.length === 0) return end - first;
    const pages = addToPages(this.record.pages ?? [[first, 0]], last + 1, broadcasts);
    this.record = { ...this.record, pages };
    return Math.max(keptMin, end - pages[0]![0]);
  }

  /** Stores the outcome of a call for its retries. */
  remember(call: CallId, outcome: Outcome, now: number): void {
    this.#bytes += outcome.length + 16;
    this.record = { ...this.record, sessions: remember(this.record.sessions, call, outcome, now) };
  }

  /** Stores the outcome of a call under the id that its caller has chosen. */
  rememberId(
    id: string,
    outcome: Outcome,
    now: number,
    idsKept: number,
    blocks: readonly string[],
    path?: Path,
  ): void {
    const r = this.#append("r", [idEntry(id, outcome, now, path)], idsKept);
    this.record = { ...this.record, r, h: this.#append("h", blocks, blocksKept) };
  }

  #append(list: List, values: readonly string[], kept: number): Span {
    const [swept, first, last] = this.record[list];
    for (const value of values) {
      this.added[list].push(value);
      this.#bytes += entryBytes(this.keys, value);
    }
    return [swept, Math.max(first, last + values.length - kept + 1), last + values.length];
  }

  /**
   * The transaction that stores the draft, if the stored record is still the one that the calls have seen. Without changes, it
   * only checks this condition. Revisions never repeat, so a record that was deleted and created again does not pass.
   */
  commit(now: number, isRun: boolean, sweeps: number = sweepMax): Commit {
    const { keys, stored } = this;
    const conditions: Condition[] = [[keys.record, "revision", "=", this.revision], ...this.conditions];
    if (this.record === stored) return { txn: { if: conditions, do: [] }, record: stored, makesRoom: false };
    const steps: Step[] = [];
    const record = { ...this.record };
    for (const list of lists) record[list] = this.#write(list, steps, sweeps);
    for (const [key, value] of this.outer) steps.push(value === null ? { delete: key } : { put: key, value });
    if (record.state !== null) record.purgeAt = null;
    else if (
      stored.state !== null ||
      (record.sessions !== stored.sessions && record.sessions.open.length > 0)
    )
      record.purgeAt = purgeTime(record, now, isRun);
    const [before, after] = [dueAt(stored), dueAt(record)];
    if (before !== null && before !== after) steps.push({ delete: keys.due(before) });
    if (after !== null && (before !== after || stored.version !== record.version || this.hasEndedDue))
      steps.push({ put: keys.due(after), value: dueValue(record.version) });
    const isRemoved = record.state === null && after === null;
    steps.push(isRemoved ? { delete: keys.record } : { put: keys.record, value: encodeRecord(record) });
    const deletes = record.i[0] > stored.i[0] || (record.state === null && stored.state !== null);
    const makesRoom = deletes && this.added.i.length === 0;
    return { txn: { if: conditions, do: steps }, record: isRemoved ? null : record, makesRoom };
  }

  #write(list: List, steps: Step[], sweeps: number): Span {
    const [swept, first, last] = this.record[list];
    const storedLast = this.stored[list][2];
    for (const [index, value] of this.added[list].entries())
      if (storedLast + 1 + index >= first)
        steps.push({ put: this.keys.entry(list, storedLast + 1 + index), value });
    const deletedLast = Math.min(first - 1, storedLast);
    const sweptLast = Math.min(deletedLast, swept + sweeps - 1);
    if (sweptLast === swept) steps.push({ delete: this.keys.entry(list, swept) });
    else if (sweptLast > swept) steps.push({ delete: this.keys.entries(list, swept, sweptLast) });
    return [sweptLast === deletedLast ? first : sweptLast + 1, first, last];
  }
}

/** The size of an entry in a transaction. */
export function entryBytes(keys: ObjectKeys, value: string): number {
  return byteLength(keys.record) + byteLength(value) + 64;
}
