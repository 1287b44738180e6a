import type { Bytes } from "../key-range.ts";
import type { LeaseId } from "../lease-id.ts";
import { finish, type Steps } from "../steps.ts";
import { isAscii } from "./codec.ts";
import { numberBytesMax, putNumber } from "./template.ts";

// Snapshots consist mostly of keys. This encoder for lists of keys produces the same bytes as `compact`, ten times faster.

/** Key, value, created, revision, version, lease. */
export type StoredKey = readonly [Bytes, Bytes, number, number, number, LeaseId];

/** The type bytes of `ValueWriter` in `@coterie/state-machine`. */
const kinds = { integer: 0x04, text: 0x07, bytes: 0x0e, array: 0x10 } as const;
const fields = 6;
const keysInStep = 2_000;
/** The maximum size of an encoded key record without its texts. */
const keyBytes = 2 + fields * (1 + numberBytesMax);

/** Encodes a list of keys after the bytes of `head`. Returns undefined if a client has chosen a negative or very large lease id. */
export function writeKeys(head: Uint8Array, keys: readonly StoredKey[]): Buffer | undefined {
  let room = head.length + 1 + numberBytesMax + keys.length * keyBytes;
  for (const [key, value, , , , lease] of keys) {
    if (typeof lease === "bigint" || lease < 0) return undefined;
    room += key.length + value.length;
  }
  const bytes = Buffer.allocUnsafe(room);
  bytes.set(head);
  bytes[head.length] = kinds.array;
  let at = putNumber(bytes, keys.length, head.length + 1);
  for (const stored of keys) {
    bytes[at++] = kinds.array;
    bytes[at++] = fields;
    at = text(bytes, stored[0], at);
    at = text(bytes, stored[1], at);
    for (let i = 2; i < fields; i++) {
      bytes[at++] = kinds.integer;
      at = putNumber(bytes, stored[i] as number, at);
    }
  }
  return bytes.subarray(0, at);
}

/** The bytes with which a list of this many keys begins. */
export function listHead(head: Uint8Array, count: number): Buffer {
  const bytes = Buffer.alloc(head.length + 1 + numberBytesMax, head);
  bytes[head.length] = kinds.array;
  return bytes.subarray(0, putNumber(bytes, count, head.length + 1));
}

function text(bytes: Buffer, given: Bytes, from: number): number {
  bytes[from] = isAscii(given) ? kinds.text : kinds.bytes;
  const at = putNumber(bytes, given.length, from + 1);
  return at + bytes.write(given, at, "latin1");
}

/** Decodes a list that `writeKeys` has encoded with the same head; undefined for other bytes. */
export function readKeys(head: Buffer, bytes: Buffer): StoredKey[] | undefined {
  return finish(readKeysInSteps(head, bytes));
}

export function* readKeysInSteps(head: Buffer, bytes: Buffer): Steps<StoredKey[] | undefined> {
  if (bytes.length <= head.length || head.compare(bytes, 0, head.length) !== 0) return undefined;
  const reader = new KeyReader(bytes, head.length);
  const keys = yield* reader.keys();
  return reader.isWhole ? keys : undefined;
}

class KeyReader {
  readonly #bytes: Buffer;
  #at: number;
  /** Whether the bytes are something other than a list of keys. */
  #isOther = false;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get isWhole(): boolean {
    return !this.#isOther && this.#at === this.#bytes.length;
  }

  *keys(): Steps<StoredKey[]> {
    const keys: StoredKey[] = [];
    this.#expect(kinds.array);
    for (let left = this.#varint(); left > 0 && !this.#isOther; left--) {
      this.#expect(kinds.array);
      this.#expect(fields);
      keys.push([this.#text(), this.#text(), this.#number(), this.#number(), this.#number(), this.#number()]);
      if (keys.length % keysInStep === 0) yield;
    }
    return keys;
  }

  #expect(byte: number): void {
    if (this.#bytes[this.#at++] !== byte) this.#isOther = true;
  }

  #number(): number {
    this.#expect(kinds.integer);
    return this.#varint();
  }

  #text(): Bytes {
    const kind = this.#bytes[this.#at++];
    const length = this.#varint();
    const end = this.#at + length;
    if ((kind !== kinds.text && kind !== kinds.bytes) || end > this.#bytes.length) this.#isOther = true;
    if (this.#isOther) return "";
    const read = this.#bytes.toString("latin1", this.#at, end);
    this.#at = end;
    if (kind === kinds.text && !isAscii(read)) this.#isOther = true;
    return read;
  }

  #varint(): number {
    let [value, scale] = [0, 1];
    for (let i = 0; i < numberBytesMax; i++, scale *= 128) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) break;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    this.#isOther = true;
    return 0;
  }
}
