import { lacksBytes } from "../lacks-bytes.ts";

/** A part of a record that the journal writes from the caller's memory. */
export interface LentPart {
  /** The offset in the record's `bytes` at which this part is inserted. */
  readonly at: number;
  /** Must not change until the append has resolved or rejected. */
  readonly bytes: Uint8Array;
}

/** A record whose large parts are not copied. It is stored and read like the same record in one piece. */
export interface RecordInParts {
  /** The record without the lent parts. These bytes are copied. */
  readonly bytes: Uint8Array;
  /** In the order of their offsets. */
  readonly lent: readonly LentPart[];
}

/** A record for `Journal.append`. */
export type NewRecord = Uint8Array | RecordInParts;

const nothingLent: readonly LentPart[] = [];

const isInParts = (record: NewRecord): record is RecordInParts =>
  (record as RecordInParts).lent !== undefined;

export const copiedBytesOf = (record: NewRecord): Uint8Array => (isInParts(record) ? record.bytes : record);

export const lentPartsOf = (record: NewRecord): readonly LentPart[] =>
  isInParts(record) ? record.lent : nothingLent;

/** The length of a record, including its lent parts. */
export function recordLength(record: NewRecord): number {
  return isInParts(record) ? lengthOfParts(record) : record.length;
}

function lengthOfParts(record: RecordInParts): number {
  let { length } = record.bytes;
  for (const { bytes } of record.lent) length += bytes.length;
  return length;
}

export function isValidRecord(record: NewRecord): boolean {
  return isInParts(record) ? hasValidParts(record) : !lacksBytes(record);
}

function hasValidParts({ bytes, lent }: RecordInParts): boolean {
  const isValidPart = ({ at, bytes: part }: LentPart, i: number): boolean =>
    isBytes(part) && Number.isInteger(at) && at >= (i === 0 ? 0 : lent[i - 1]!.at) && at <= bytes.length;
  return isBytes(bytes) && Array.isArray(lent) && lent.every(isValidPart);
}

/** `instanceof` would reject the arrays of another realm. */
const isBytes = (value: Uint8Array): boolean =>
  ArrayBuffer.isView(value) && value[Symbol.toStringTag] === "Uint8Array";

/** Copies as much of a record as `append` does, for an append that has to wait. */
export function copyRecord(record: NewRecord): NewRecord {
  if (!isInParts(record)) return new Uint8Array(record);
  return { bytes: new Uint8Array(record.bytes), lent: record.lent.map((part) => ({ ...part })) };
}
