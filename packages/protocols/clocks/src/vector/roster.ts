import { check, wordAt } from "../bytes/check.ts";
import { kind } from "../bytes/kind.ts";
import { writeInteger } from "../bytes/writer.ts";
import { TooLargeError } from "../errors.ts";
import { assertReplicaId, type ReplicaId, replicaIdBytes, replicasMax } from "../replica.ts";

/** Up to this number of ids, a scan is faster than a hash table. */
const scanMax = 8;

/** The sorted, distinct ids of one or more vectors. Immutable. Comparing and merging vectors with one roster reads no ids. */
export class Roster {
  /** For internal use. Return `listed()` to callers. */
  readonly ids: readonly ReplicaId[];
  #slots: Map<ReplicaId, number> | undefined;
  #header: Header | undefined;
  #words: Int32Array | undefined;

  /** The ids must be valid, sorted and distinct. `header` is their encoding, if available. */
  constructor(ids: readonly ReplicaId[], header?: Uint8Array) {
    if (ids.length > replicasMax)
      throw new TooLargeError(
        `A vector can have at most ${replicasMax} replicas; this one would have ${ids.length}.`,
      );
    this.ids = ids;
    if (header !== undefined) this.#header = withCheck(header);
  }

  /** Returns the ids, frozen because all vectors with this roster share them. */
  listed(): readonly ReplicaId[] {
    return Object.freeze(this.ids);
  }

  /** Returns the index of an id's counter, or -1. */
  slot(id: ReplicaId): number {
    const ids = this.ids;
    if (ids.length <= scanMax) {
      for (let i = 0; i < ids.length; i++) if (ids[i] === id) return i;
      return -1;
    }
    if (this.#slots === undefined) {
      this.#slots = new Map();
      for (let i = 0; i < ids.length; i++) this.#slots.set(ids[i]!, i);
    }
    return this.#slots.get(id) ?? -1;
  }

  /** Returns the index at which to insert a new id. */
  insertionPoint(id: ReplicaId): number {
    let low = 0;
    let high = this.ids.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.ids[middle]! < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns a roster with one more id at its insertion point. */
  with(id: ReplicaId, at: number): Roster {
    assertReplicaId(id);
    const ids = this.ids.slice();
    ids.splice(at, 0, id);
    return new Roster(ids);
  }

  /** Returns the part of a vector's encoding that depends only on the ids. Computed once. */
  header(): Header {
    this.#header ??= headerOf(this.ids);
    return this.#header;
  }

  /** Returns the header as 32-bit words, without remaining bytes, for comparison with received headers. */
  words(): Int32Array {
    this.#words ??= wordsOf(this.header().bytes);
    return this.#words;
  }
}

/** The start of a vector's encoding (kind, number of entries and ids), and its checksum. */
export interface Header {
  readonly bytes: Uint8Array;
  readonly check: number;
}

function headerOf(ids: readonly ReplicaId[]): Header {
  const encoded = ids.map(replicaIdBytes);
  const size = encoded.reduce((sum, id) => sum + 1 + id.length, 1 + 8);
  const bytes = new Uint8Array(size);
  bytes[0] = kind.versionVector;
  let at = writeInteger(bytes, 1, ids.length);
  for (const id of encoded) {
    bytes[at++] = id.length;
    bytes.set(id, at);
    at += id.length;
  }
  return withCheck(bytes.slice(0, at));
}

function withCheck(bytes: Uint8Array): Header {
  return { bytes, check: check(bytes, 0, bytes.length) };
}

function wordsOf(bytes: Uint8Array): Int32Array {
  const words = new Int32Array(bytes.length >>> 2);
  for (let i = 0; i < words.length; i++) words[i] = wordAt(bytes, i * 4);
  return words;
}

export const emptyRoster: Roster = new Roster([]);
