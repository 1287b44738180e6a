import { firstFlag, propertyOrder } from "./properties.ts";
import { Reader } from "./reader.ts";
import { readValue, type Value, writeValue } from "./table.ts";
import { Writer } from "./writer.ts";

/** Changes to a message's properties. The value `undefined` removes a property or a header. */
export interface PropertyChanges {
  readonly contentType?: string;
  readonly contentEncoding?: undefined;
  readonly replyTo?: string;
  readonly expiration?: undefined;
  readonly headers?: readonly (readonly [name: string, value: Value | undefined])[];
}

/**
 * Changes valid, encoded properties, and copies all other bytes. Decoding and encoding them again would change the types of
 * short and unsigned integers, long timestamps, and strings that are not UTF-8.
 */
export function editProperties(bytes: Uint8Array, changes: PropertyChanges): Uint8Array {
  const reader = new Reader(bytes);
  const present = reader.u16();
  const writer = new Writer(bytes.length + 64);
  writer.u16(0);
  let flags = 0;
  for (const [i, [name, letter]] of propertyOrder.entries()) {
    const [from, start] = [reader.at, writer.at];
    if ((present & (firstFlag >> i)) !== 0)
      reader.skip(letter === "S" ? reader.u8() : letter === "T" ? reader.u32() : letter === "L" ? 8 : 1);
    const before = bytes.subarray(from, reader.at);
    if (!(name in changes)) writer.raw(before);
    else if (name === "headers") writeHeaders(writer, before.subarray(4), new Map(changes.headers));
    else {
      const text = changes[name as "contentType"];
      if (text !== undefined) writer.shortString(text);
    }
    if (writer.at > start) flags |= firstFlag >> i;
  }
  const edited = writer.finish();
  edited.writeUInt16BE(flags);
  return edited;
}

/** Writes the headers that do not change, and then the changed ones. */
function writeHeaders(writer: Writer, before: Uint8Array, changes: Map<string, Value | undefined>): void {
  writer.measured(() => {
    for (const reader = new Reader(before); !reader.isAtEnd;) {
      const from = reader.at;
      const name = reader.shortString();
      readValue(reader, 0);
      if (!changes.has(name)) writer.raw(before.subarray(from, reader.at));
    }
    for (const [name, value] of changes) {
      if (value === undefined) continue;
      writer.shortString(name);
      writeValue(writer, value);
    }
  });
}
