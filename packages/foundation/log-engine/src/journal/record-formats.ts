// Writes the same bytes as the generated encoders, but leaves large commands in their entries' memory.
import { FastWriter } from "@coterie/node-kit/wire";
import type { LentPart, NewRecord } from "@coterie/storage";
import { Entry, JournalRecord, SharedRecord } from "../gen/log.ts";
import { tags } from "./record-reader.ts";
import { writeField } from "./record-writer.ts";

/** A shorter command is cheaper to copy than to write as a separate part. */
const lentBytesMin = 16 * 1024;
/** The field `records` of `SharedRecord` in log.proto. */
const recordsTag = 0x1a;

/** Encodes an entry as `JournalRecord` would. An entry's data never changes, so it can be lent. */
export function writeRecord(record: JournalRecord | Entry, into: FastWriter, lent: LentPart[]): void {
  if (!("index" in record)) JournalRecord.encode(record, into);
  else if (record.data.length >= lentBytesMin) writeField(tags.entry, inParts(record), into, lent);
  else Entry.encode(record, into.uint32(tags.entry).fork()).join();
}

let lender: FastWriter | undefined;

/** A length prefix from `join` would not count the lent bytes, so the entry is encoded before its prefix. */
function inParts(entry: Entry): NewRecord {
  lender ??= new FastWriter();
  lender.rewind(0);
  lender.lendFrom(lentBytesMin);
  Entry.encode(entry, lender);
  return { lent: [...lender.lent], bytes: lender.finish() };
}

export interface NewSharedRecord extends Omit<SharedRecord, "records"> {
  readonly records: readonly NewRecord[];
}

export function writeSharedRecord(record: NewSharedRecord, into: FastWriter, lent: LentPart[]): void {
  const { group, sequence, records, destroyed, reopened } = record;
  // Fields with default values are left out, so these calls write the fields before and after `records`.
  SharedRecord.encode({ group, sequence, records: [], destroyed: false, reopened: 0 }, into);
  for (const one of records) writeField(recordsTag, one, into, lent);
  SharedRecord.encode({ group: "", sequence: 0, records: [], destroyed, reopened }, into);
}
