import { MalformedError } from "./codes.ts";
import type { Types } from "./methods.ts";
import { Reader } from "./reader.ts";
import { readTable, type Table, writeTable } from "./table.ts";
import { Writer } from "./writer.ts";

/** The basic properties and their types, in wire order. The first property has the highest bit in the flags. */
const types = {
  contentType: "S",
  contentEncoding: "S",
  headers: "T",
  deliveryMode: "o",
  priority: "o",
  correlationId: "S",
  replyTo: "S",
  expiration: "S",
  messageId: "S",
  timestamp: "L",
  type: "S",
  userId: "S",
  appId: "S",
  clusterId: "S",
} as const;

export type Properties = { [Name in keyof typeof types]?: Types[(typeof types)[Name]] };

type Field = readonly [name: keyof Properties, type: "S" | "T" | "o" | "L"];

export const propertyOrder: readonly Field[] = Object.entries(types) as unknown as Field[];

export const firstFlag = 0x8000;
const read = { S: "shortString", o: "u8", L: "u64" } as const;

/** Reads the properties from a content header frame, after the body size. Throws `MalformedError`. */
export function readProperties(bytes: Uint8Array): Properties {
  const reader = new Reader(bytes);
  const flags = reader.u16();
  if ((flags & 1) !== 0) throw new MalformedError("the message has unknown properties");
  const properties: Record<string, unknown> = {};
  for (let i = 0, left = flags; left !== 0; i++, left = (left << 1) & 0xffff) {
    if ((left & firstFlag) === 0) continue;
    const [name, letter] = propertyOrder[i]!;
    properties[name] = letter === "T" ? readTable(reader) : reader[read[letter]]();
  }
  return properties as Properties;
}

export function writeProperties(properties: Properties): Uint8Array {
  const writer = new Writer(64);
  let flags = 0;
  for (const [i, [name]] of propertyOrder.entries())
    if (properties[name] !== undefined) flags |= firstFlag >> i;
  writer.u16(flags);
  for (const [name, letter] of propertyOrder) {
    const value = properties[name];
    if (value === undefined) continue;
    if (letter === "T") writeTable(writer, value as Table);
    else writer[read[letter]](value as never);
  }
  return writer.finish();
}
