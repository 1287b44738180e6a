import { describe } from "../arguments.ts";
import { crc32 } from "../bytes/crc32.ts";
import type { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { InvalidArgumentError, LimitExceededError } from "../errors.ts";

/** Maximum length of a replica id, in UTF-16 units. */
const REPLICA_ID_UNITS_MAX = 128;

/** Returned instead of a number if several ids match. */
export const AMBIGUOUS = -1;

/** Whether a text has a valid length for a replica id. Decoded text is always well-formed. */
export function isReplicaId(text: string): boolean {
  return text.length > 0 && text.length <= REPLICA_ID_UNITS_MAX;
}

/** Throws unless the id is well-formed text of an allowed length. */
export function checkReplicaId(id: string): void {
  if (typeof id !== "string" || !isReplicaId(id) || !id.isWellFormed())
    throw new InvalidArgumentError(
      `A replica id must be well-formed text of 1 to ${REPLICA_ID_UNITS_MAX} units; got ${describe(id)}.`,
    );
}

const DIGEST_SIZE = 5;

/** Writes a digest instead of an id. It begins with 0, which cannot be the length of an id. */
export function writeDigest(writer: Writer, digest: number, isMarked = true): void {
  if (isMarked) writer.byte(0);
  for (let scale = 2 ** 32; scale >= 1; scale /= 256) writer.byte(Math.floor(digest / scale) % 256);
}

/** Reads a digest after its initial 0. */
export function readDigest(reader: Reader): number {
  let digest = 0;
  for (let left = DIGEST_SIZE; left > 0; left--) digest = 256 * digest + reader.byte();
  return digest;
}

/** A 40-bit digest of an encoded id, used where all readers know the id. */
function digestOf(bytes: Uint8Array): number {
  let sum = 0;
  for (const byte of bytes) sum = (31 * sum + byte) & 0xff;
  return crc32(bytes, 0, bytes.length) * 256 + sum;
}

/** Reused to encode ids. */
const idWriter = new Writer(32);

/**
 * Assigns small integers to replica ids, so that spans and runs can store numbers. The numbers follow the order of arrival and
 * are valid only in one document. Results that must be equal on all replicas depend only on the ids.
 */
export class Replicas {
  readonly #ids: string[] = [];
  /** The encoded ids (length and UTF-8), created on demand. */
  readonly #bytes: Uint8Array[] = [];
  readonly #indexes = new Map<string, number>();
  /**
   * The number for each digest, or -1 if several ids have the digest. Digests are computed on demand, in the order of the ids.
   */
  #digested: Map<number, number> | undefined;
  readonly #digests: number[] = [];
  readonly replicasMax: number;

  constructor(replicasMax: number) {
    this.replicasMax = replicasMax;
  }

  get size(): number {
    return this.#ids.length;
  }

  /** The number of an id, assigned if it is new. */
  intern(id: string): number {
    const known = this.#indexes.get(id);
    if (known !== undefined) return known;
    if (this.#ids.length >= this.replicasMax)
      throw new LimitExceededError(`There are already ${this.replicasMax} replicas.`);
    this.#indexes.set(id, this.#ids.length);
    return this.#ids.push(id) - 1;
  }

  /** Removes the last `count` ids, because the update that introduced them was not applied. */
  forget(count: number): void {
    const left = this.#ids.length - count;
    for (const id of this.#ids.splice(left)) this.#indexes.delete(id);
    if (this.#bytes.length > left) this.#bytes.length = left;
    if (this.#digests.length <= left) return;
    this.#digested = undefined;
    this.#digests.length = 0;
  }

  find(id: string): number | undefined {
    return this.#indexes.get(id);
  }

  /** The number of the id with this digest; undefined if there is no such id, and AMBIGUOUS if there are several. */
  findDigest(digest: number): number | undefined {
    this.#digested ??= new Map();
    while (this.#digests.length < this.#ids.length) {
      const index = this.#digests.length;
      const known = digestOf(this.bytes(index));
      this.#digests.push(known);
      this.#digested.set(known, this.#digested.has(known) ? AMBIGUOUS : index);
    }
    return this.#digested.get(digest);
  }

  /** The digest of an id. Undefined if the id is unknown, no longer than a digest, or has the same digest as another id. */
  digestOf(id: string): number | undefined {
    const index = this.#indexes.get(id);
    if (index === undefined || this.bytes(index).length <= DIGEST_SIZE + 1) return undefined;
    // Computes all missing digests.
    this.findDigest(0);
    const digest = this.#digests[index]!;
    return this.findDigest(digest) === index ? digest : undefined;
  }

  id(index: number): string {
    return this.#ids[index]!;
  }

  bytes(index: number): Uint8Array {
    const known = this.#bytes[index];
    if (known !== undefined) return known;
    idWriter.reset();
    idWriter.text(this.#ids[index]!);
    const bytes = idWriter.bytes();
    this.#bytes[index] = bytes;
    return bytes;
  }

  /** All replica numbers, sorted by id. The order of the ids is the same on every replica. */
  sorted(): number[] {
    return this.#ids.map((_, index) => index).sort((a, b) => this.compare(a, b));
  }

  /** Compares two replicas by their ids, in UTF-16 code units. The order is the same on every replica. */
  compare(a: number, b: number): number {
    if (a === b) return 0;
    return this.#ids[a]! < this.#ids[b]! ? -1 : 1;
  }
}

const UNKNOWN = "?";

/** The name used in reports for a replica if only the digest of its id is known. */
export function nameOfDigest(digest: number): string {
  return UNKNOWN + digest.toString(16);
}

/** The number of a replica, given either its id or its name in reports. */
export function findReplica(replicas: Replicas, id: string): number | undefined {
  const known = replicas.find(id);
  return known === undefined && id.startsWith(UNKNOWN)
    ? replicas.findDigest(Number.parseInt(id.slice(UNKNOWN.length), 16))
    : known;
}

/**
 * Operations `[from, to)` of a replica that are required before an update can be applied. For an unknown replica, `replica` may
 * be `?` followed by a digest of its id.
 */
export interface MissingCause {
  readonly replica: string;
  readonly from: number;
  readonly to: number;
}
