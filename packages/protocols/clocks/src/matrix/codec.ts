import { readIds, writeIds } from "../bytes/ids.ts";
import { kind } from "../bytes/kind.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { versionVector } from "../vector/version-vector.ts";
import { type MatrixStamp, matrixMembersMax, stampFrom, stampOf } from "./matrix-clock.ts";

/* kind | members | ids in any row | index of the owner among the members | rows of counters, 0 for none | checksum */

/** Encodes a matrix stamp. Equal stamps have equal bytes. O(members x ids). */
export function encodeMatrixStamp(stamp: MatrixStamp): Uint8Array {
  const rows = stampOf(stamp).members.map((member) => stamp.row(member));
  const ids = [...new Set(rows.flatMap((row) => row.ids))].sort();
  const writer = new Writer(kind.matrix);
  writeIds(writer, stamp.members);
  writeIds(writer, ids);
  writer.integer(stamp.members.indexOf(stamp.owner));
  for (const row of rows) for (const id of ids) writer.integer(row.get(id));
  return writer.finish();
}

/** Decodes the result of `encodeMatrixStamp`. Throws `MalformedBytesError` for anything else. */
export function decodeMatrixStamp(bytes: Uint8Array): MatrixStamp {
  const reader = new Reader(bytes, kind.matrix);
  const members = readIds(reader);
  const ids = readIds(reader);
  const owner = members[reader.integer()];
  if (owner === undefined || members.length > matrixMembersMax)
    return reader.fail(`Invalid matrix: it must have an owner and at most ${matrixMembersMax} members`);
  const readRow = () => versionVector(ids.map((id) => ({ id, counter: reader.integer() })));
  const rows = new Map(members.map((member) => [member, readRow()]));
  reader.finish();
  const counted = new Set([...rows.values()].flatMap((row) => row.ids));
  if (counted.size < ids.length) reader.fail("An id is in no row");
  return stampFrom(owner, rows);
}
