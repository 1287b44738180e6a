import { type ByteCodec, values } from "@coterie/state-machine";
import type { Bytes } from "../key-range.ts";

/**
 * Encodes plain values whose strings have one character per byte. Strings with characters above 0x7f are encoded as bytes,
 * because these characters would take two bytes each in UTF-8.
 */
export function compact<Value>(): ByteCodec<Value> {
  const inner = values<unknown>();
  return {
    encode: (value) => inner.encode(mapped(value, packed)),
    decode: (bytes) => mapped(inner.decode(bytes), unpacked) as Value,
  };
}

/** Compares lengths, which is many times faster than a regular expression for long texts. */
export function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length;
}

function packed(leaf: unknown): unknown {
  return typeof leaf === "string" && !isAscii(leaf) ? fromLatin1(leaf) : leaf;
}

function unpacked(leaf: unknown): unknown {
  return leaf instanceof Uint8Array ? toLatin1(leaf) : leaf;
}

/** Applies `leaf` to every leaf of a nested value. Usually no leaf changes, and the same object is returned. */
function mapped(value: unknown, leaf: (value: unknown) => unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return leaf(value);
  if (Array.isArray(value)) {
    let copy: unknown[] | undefined;
    for (let i = 0; i < value.length; i++) {
      const inner = mapped(value[i], leaf);
      if (inner === value[i]) continue;
      copy ??= [...value];
      copy[i] = inner;
    }
    return copy ?? value;
  }
  const record = value as Record<string, unknown>;
  let copy: Record<string, unknown> | undefined;
  for (const name in record) {
    const inner = mapped(record[name], leaf);
    if (inner === record[name]) continue;
    copy ??= { ...record };
    copy[name] = inner;
  }
  return copy ?? value;
}

export function fromLatin1(text: Bytes): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

export function toLatin1(bytes: Uint8Array): Bytes {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");
}
