import { ObjectVersionError } from "../../errors.ts";
import { fitted, highestSince, noSessions, type Sessions } from "../calls/sessions.ts";
import { lists } from "../keys.ts";
import { timeMax, valueBytesMax } from "../limits.ts";
import type { StreamPage } from "./stream-pages.ts";

/** The numbers of a list's entries. Entries below `first` are deleted, and those below `swept` have also left the store. */
export type Span = readonly [swept: number, first: number, last: number];

/** Everything about an object except the entries of its lists. Every commit replaces the record. */
export interface ObjectRecord {
  /** The version of the definition that has written the state. */
  readonly version: number;
  /** The state as JSON; null if the object has never been changed, or was deleted. */
  readonly state: string | null;
  /** The fields of `initial` that the state lacked when it was written. Without this list, no missing field is known to be new. */
  readonly absent?: readonly string[] | undefined;
  readonly alarm: number | null;
  /** How often the alarm's handler has failed, and when it runs again. */
  readonly retry: readonly [failures: number, at: number] | null;
  /** When the remains of an object without state are removed. */
  readonly purgeAt: number | null;
  /** The quota has deleted the run, and its id cannot start again before this time. */
  readonly takenUntil?: number;
  readonly i: Span;
  readonly b: Span;
  readonly r: Span;
  readonly h: Span;
  /** The sequence number before the object's first broadcast. */
  readonly base: number;
  /** Only in a run with more than `broadcastsKept` broadcasts. */
  readonly pages?: readonly StreamPage[];
  readonly sessions: Sessions;
}

const format = 1;
const empty: Span = [1, 1, 0];
/** An alarm that is parked is due at this time. */
export const parkedAt: number = timeMax + 1;
/** A deleted object keeps its record for this long, so that subscribers catch up and repeated calls are recognized. */
const purgeMs = 3_600_000;
/** A run keeps its record only this long after its last call. A later retry of that call fails. */
const runPurgeMs = 30_000;

export const noRecord: ObjectRecord = {
  version: 0,
  state: null,
  alarm: null,
  retry: null,
  purgeAt: null,
  i: empty,
  b: empty,
  r: empty,
  h: empty,
  base: 0,
  sessions: noSessions,
};

/** The record of a new object whose broadcasts begin after `base`. */
export const newRecord = (base: number): ObjectRecord =>
  base === 0 ? noRecord : { ...noRecord, base, b: [base + 1, base + 1, base] };

/** A line of JSON, and the state in a second line. The state is not parsed until a method uses it. */
export function encodeRecord({ state, ...rest }: ObjectRecord): string {
  let head = JSON.stringify({ format, ...rest });
  if (head.length * 3 > valueBytesMax)
    head = JSON.stringify({ format, ...rest, sessions: fitted(rest.sessions) });
  return state === null ? head : `${head}\n${state}`;
}

/** Throws `ObjectVersionError`. */
export function decodeRecord(text: string): ObjectRecord {
  const end = text.indexOf("\n");
  try {
    const { format: found, ...head } = JSON.parse(end < 0 ? text : text.slice(0, end));
    const record = { h: empty, base: 0, ...head, state: end < 0 ? null : text.slice(end + 1) };
    if (found === format && isRecord(record)) return record;
  } catch {
    // Reported below.
  }
  throw new ObjectVersionError(
    "The record of this object has an unknown format. Update @coterie/objects, and do not write keys under its prefix.",
  );
}

const isNumbers = (values: readonly unknown[], length: number): boolean =>
  Array.isArray(values) && values.length === length && values.every(Number.isFinite);

/** A client writes records itself, and a malformed one must not stop the node that reads it. May throw. */
function isRecord(record: ObjectRecord): boolean {
  const { version, alarm, retry, purgeAt, base, sessions } = record;
  return (
    isNumbers([version, alarm ?? 0, purgeAt ?? 0, base, sessions.evicted, record.takenUntil ?? 0], 6) &&
    (retry === null || isNumbers(retry, 2)) &&
    lists.every((list) => isNumbers(record[list], 3)) &&
    (record.absent ?? []).every((path) => typeof path === "string") &&
    (record.pages ?? []).every((page) => isNumbers(page, 2)) &&
    sessions.open.every(({ calls }) =>
      calls.every((call) => Array.isArray(call) && (call[1] === null || typeof call[1] === "string")),
    )
  );
}

export const hasState = (text: string): boolean => text.includes("\n");

/** When the alarm's handler runs next. */
export const alarmDue = ({ alarm, retry }: ObjectRecord): number | null => retry?.[1] ?? alarm;

/** When the object must wake without a call: for its alarm, or to remove deleted entries. */
export function dueAt(record: ObjectRecord): number | null {
  if (lists.some((list) => record[list][0] < record[list][1])) return 0;
  return alarmDue(record) ?? record.purgeAt;
}

/** The record after the alarm's handler has failed. The delay doubles from one second to one minute. */
export function postponed(record: ObjectRecord, now: number): ObjectRecord {
  const failures = (record.retry?.[0] ?? 0) + 1;
  return { ...record, retry: [failures, now + Math.min(60_000, 500 * 2 ** failures)] };
}

/** The record after too many attempts of the alarm were lost. Only a new alarm runs again. */
export const parked = (record: ObjectRecord): ObjectRecord => ({ ...record, retry: [0, parkedAt] });

/** When the record of an object that is deleted now may be removed. */
export function purgeTime(
  { sessions, r, takenUntil = 0 }: ObjectRecord,
  now: number,
  isRun: boolean,
): number {
  if (!isRun) return now + purgeMs;
  const keepMs = (hadRetry: boolean | undefined): number => (hadRetry || r[2] > 0 ? purgeMs : runPurgeMs);
  return Math.max(
    now,
    takenUntil,
    ...sessions.open.map(({ at, hadRetry }) => Math.min(at, now) + keepMs(hadRetry)),
  );
}

export const isPurgeable = ({ state, purgeAt }: ObjectRecord, now: number): boolean =>
  state === null && (purgeAt ?? now) <= now;

/** The record of a deleted object after `purgeAt`. It stays only until its entries have left the store. */
export function purged(record: ObjectRecord): ObjectRecord {
  const cleared = ([swept, , last]: Span): Span => [swept, last + 1, last];
  const sessions = { open: [], evicted: highestSince(record.sessions) };
  return {
    ...record,
    purgeAt: null,
    b: cleared(record.b),
    r: cleared(record.r),
    h: cleared(record.h),
    sessions,
  };
}
