import { MalformedError } from "./codes.ts";
import type { Reader } from "./reader.ts";
import type { Writer } from "./writer.ts";

/** A value in a table. Timestamps are dates, 64-bit integers are bigints, and shorter integers are numbers. */
export type Value =
  boolean | number | bigint | string | Uint8Array | Date | null | FloatValue | readonly Value[] | Table;

export type Table = ReadonlyMap<string, Value>;

/** A float, a double or a decimal. A plain number would be written as an integer if the value is whole, such as 2.0. */
export class FloatValue {
  readonly value: number;
  /** The encoded value with its type; undefined for a double. */
  readonly written: Uint8Array | undefined;
  constructor(value: number, written?: Uint8Array) {
    this.value = value;
    this.written = written;
  }
}

/** Converts a bigint to a number if that loses no precision. */
export function shortened(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

const depthMax = 64;

export function readTable(reader: Reader, depth = 0): Table {
  const table = new Map<string, Value>();
  readItems(reader, () => table.set(reader.shortString(), readValue(reader, depth)));
  return table;
}

/** Calls `read` for each item of a table or an array. */
function readItems(reader: Reader, read: () => void): void {
  const length = reader.u32();
  const end = reader.at + length;
  while (reader.at < end) read();
  if (reader.at !== end) throw new MalformedError("a value exceeds the length of its table");
}

export function readValue(reader: Reader, depth: number): Value {
  if (depth > depthMax) throw new MalformedError(`tables are nested more than ${depthMax} deep`);
  const from = reader.at;
  const letter = String.fromCharCode(reader.u8());
  const { bytes } = reader;
  // The reader's bytes may be reused, so this must be a copy.
  const float = (value: number): FloatValue =>
    new FloatValue(value, Uint8Array.from(bytes.subarray(from, reader.at)));
  switch (letter) {
    case "t":
      return reader.u8() !== 0;
    case "b":
      return bytes.readInt8(reader.skip(1));
    case "B":
      return reader.u8();
    case "s":
      return bytes.readInt16BE(reader.skip(2));
    case "u":
      return reader.u16();
    case "I":
      return bytes.readInt32BE(reader.skip(4));
    case "i":
      // Converts the value to a 64-bit integer, because not every client can read unsigned 32-bit integers.
      return BigInt(reader.u32());
    case "l":
    case "L":
      return bytes.readBigInt64BE(reader.skip(8));
    case "f":
      return float(bytes.readFloatBE(reader.skip(4)));
    case "d":
      return new FloatValue(bytes.readDoubleBE(reader.skip(8)));
    case "D": {
      const places = reader.u8();
      return float(reader.u32() / 10 ** places);
    }
    case "S":
      return Buffer.from(reader.longString()).toString();
    case "x":
      return reader.longString();
    case "T": {
      const seconds = reader.u64();
      const date = new Date(seconds * 1_000);
      // Some clients send microseconds instead of seconds. The date can then be out of range.
      return Number.isNaN(date.getTime()) ? float(seconds) : date;
    }
    case "F":
      return readTable(reader, depth + 1);
    case "A": {
      const items: Value[] = [];
      readItems(reader, () => items.push(readValue(reader, depth + 1)));
      return items;
    }
    case "V":
      return null;
    default:
      throw new MalformedError(`a table has a value of the unknown type ${JSON.stringify(letter)}`);
  }
}

export function writeTable(writer: Writer, table: Table): void {
  writer.measured(() => {
    for (const [key, value] of table) {
      writer.shortString(key);
      writeValue(writer, value);
    }
  });
}

/** Writes 8-bit and 16-bit integers as 32-bit integers, because clients disagree on how to read the shorter types. */
export function writeValue(writer: Writer, value: Value): void {
  const letter = (text: string): void => writer.u8(text.charCodeAt(0));
  if (value === null) letter("V");
  else if (typeof value === "boolean") {
    letter("t");
    writer.u8(value ? 1 : 0);
  } else if (typeof value === "number" && value === (value | 0)) {
    letter("I");
    writer.u32(value);
  } else if (typeof value === "number" || typeof value === "bigint") {
    letter("l");
    writer.i64(BigInt(value));
  } else if (typeof value === "string") {
    letter("S");
    writer.longString(value);
  } else if (value instanceof Uint8Array) {
    letter("x");
    writer.longString(value);
  } else if (value instanceof Date) {
    letter("T");
    writer.u64(Math.floor(value.getTime() / 1_000));
  } else if (value instanceof FloatValue) {
    if (value.written !== undefined) return writer.raw(value.written);
    letter("d");
    writer.f64(value.value);
  } else if (value instanceof Map) {
    letter("F");
    writeTable(writer, value);
  } else {
    letter("A");
    writer.measured(() => {
      for (const item of value as readonly Value[]) writeValue(writer, item);
    });
  }
}
