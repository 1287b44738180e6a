import { ObjectVersionError } from "../errors.ts";
import { valueBytesMax } from "./limits.ts";
import { fitted, noSessions, type Sessions } from "./sessions.ts";

/** The numbers of a list's entries. Entries below `first` are deleted, and those below `swept` have also left the store. */
export type Span = readonly [swept: number, first: number, last: number];

/** Everything about an object except the entries of its lists. Every commit replaces the record. */
export interface ObjectRecord {
  /** The version of the definition that has written the state. */
  readonly version: number;
  /** The state as JSON; null if the object has never been changed, or was deleted. */
  readonly state: string | null;
  readonly alarm: number | null;
  /** How often the alarm's handler has failed, and when it runs again. */
  readonly retry: readonly [failures: number, at: number] | null;
  /** When the remains of an object without state are removed. */
  readonly purgeAt: number | null;
  readonly i: Span;
  readonly b: Span;
  readonly r: Span;
  readonly sessions: Sessions;
}

const format = 1;
const empty: Span = [1, 1, 0];

export const noRecord: ObjectRecord = {
  version: 0,
  state: null,
  alarm: null,
  retry: null,
  purgeAt: null,
  i: empty,
  b: empty,
  r: empty,
  sessions: noSessions,
};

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
    if (found === format) return { ...head, state: end < 0 ? null : text.slice(end + 1) };
  } catch {
    // Reported below.
  }
  throw new ObjectVersionError(
    "The record of this object has an unknown format. Update @coterie/objects, and do not write keys under its prefix.",
  );
}

export const hasState = (text: string): boolean => text.includes("\n");

/** When the alarm's handler runs next. */
export const alarmDue = ({ alarm, retry }: ObjectRecord): number | null => retry?.[1] ?? alarm;

/** When the object must wake without a call: for its alarm, or to remove deleted entries. */
export function dueAt(record: ObjectRecord): number | null {
  const { i, b, r } = record;
  if (i[0] < i[1] || b[0] < b[1] || r[0] < r[1]) return 0;
  return alarmDue(record) ?? record.purgeAt;
}

/** The record after the alarm's handler has failed. The delay doubles from one second to one minute. */
export function postponed(record: ObjectRecord, now: number): ObjectRecord {
  const failures = (record.retry?.[0] ?? 0) + 1;
  return { ...record, retry: [failures, now + Math.min(60_000, 500 * 2 ** failures)] };
}

/** The record of a deleted object after `purgeAt`. Sequence numbers never repeat, so the last one stays. */
export function purged(record: ObjectRecord): ObjectRecord {
  const cleared = ([swept, , last]: Span): Span => [swept, last + 1, last];
  return { ...record, purgeAt: null, b: cleared(record.b), r: cleared(record.r), sessions: noSessions };
}
