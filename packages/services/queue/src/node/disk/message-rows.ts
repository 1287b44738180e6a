import { crc32 } from "node:zlib";
import { bufferOf, type SqliteFile } from "@coterie/service-kit/internal/disk";
import { encodePooled, values } from "@coterie/state-machine";
import type { Body } from "../../core/body.ts";
import { type Message, optionalFields, usual } from "../../core/message.ts";

export const messageRowsSchema: string = "CREATE TABLE messages (id INTEGER PRIMARY KEY, record BLOB);";

// A row has a bit for each of the `optionalFields` whose value is not the usual one (u32), and the length of a list (u32). Then
// come the list, with the queue and the values of these fields, and the body. The last bit stands for all further fields.
const headBytes = 8;
const lastBit = 31;
const furtherFields = optionalFields.slice(lastBit);
const lists = values<readonly unknown[]>();

/** Returns the row's checksum, which the index keeps. So a row that is changed, lost or outdated is noticed. */
export function writeMessage(file: SqliteFile, message: Message): number {
  const list: unknown[] = [message.queue];
  let bits = 0;
  for (let i = 0; i < lastBit; i++) {
    const field = optionalFields[i]!;
    const value = message[field];
    if (value === usual[field]) continue;
    bits |= 1 << i;
    list.push(value);
  }
  if (furtherFields.some((field) => message[field] !== usual[field])) {
    bits |= 1 << lastBit;
    list.push(...furtherFields.map((field) => message[field]));
    // Most rows do not need the last two fields.
    if (message.dueOrder === 0) list.length -= message.declined === null ? 2 : 1;
  }
  const encoded = encodePooled(list);
  const record = Buffer.allocUnsafe(headBytes + encoded.length + message.body.length);
  record.writeInt32LE(bits, 0);
  record.writeUInt32LE(encoded.length, 4);
  record.set(encoded, headBytes);
  record.write(message.body, headBytes + encoded.length, "latin1");
  file.run("INSERT INTO messages VALUES (?, ?)", message.id, record);
  return crc32(record);
}

/** The bytes of a row. Throws `QueueCorruptError`. */
export function readRecord(file: SqliteFile, id: number, checksum: number): Buffer {
  const record = bufferOf(file.get("SELECT record FROM messages WHERE id = ?", id)?.record);
  if (record && record.length > headBytes && crc32(record) === checksum) return record;
  throw file.damaged(`message ${id} is missing or has changed`);
}

export function readMessage(file: SqliteFile, id: number, checksum: number): Message {
  const record = readRecord(file, id, checksum);
  const bodyAt = headBytes + record.readUInt32LE(4);
  const list = lists.decode(record.subarray(headBytes, bodyAt));
  const body = record.toString("latin1", bodyAt) as Body;
  const message: Record<string, unknown> = { ...blank, id, queue: list[0], body };
  for (let [bits, i, at] = [record.readInt32LE(0), 0, 1]; at < list.length; bits >>>= 1, i++)
    if (bits & 1 || i > lastBit) message[optionalFields[i]!] = list[at++];
  return message as unknown as Message;
}

/** Has all fields, because a copy that gains fields is much slower to make. */
const blank: Message = { ...usual, id: 0, queue: "", body: "" as Body };

export function removeMessage(file: SqliteFile, id: number): void {
  if (file.run("DELETE FROM messages WHERE id = ?", id) !== 1) throw file.damaged(`message ${id} is missing`);
}
