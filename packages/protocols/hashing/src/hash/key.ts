import { refuseAsync, syncResult } from "@coterie/options";
import { InvalidKeyError, InvalidOptionError } from "../errors.ts";
import { murmur3Bytes, murmur3Integer, murmur3String } from "./murmur3.ts";

/**
 * A key to place. A string is hashed as its UTF-8 bytes, so `"a"` and `Uint8Array.of(97)` are the same key. A safe
 * integer is hashed as an int64, so `1` and `"1"` are different keys.
 */
export type Key = string | Uint8Array | number;

/**
 * A 32-bit hash function. It must return the same hashes in every process that shares a placement, and spread keys evenly over
 * 0 .. 2^32 - 1. Use a keyed function, such as SipHash, if untrusted clients choose the keys.
 */
export interface HashFunction {
  /** Part of the fingerprint: different functions must have different names. */
  readonly name: string;
  bytes(bytes: Uint8Array, seed: number): number;
  /** Optional, for speed: must return what `bytes` returns for the string's UTF-8 bytes. */
  string?(text: string, seed: number): number;
  /** Optional, for speed: must return what `bytes` returns for the integer's eight little-endian bytes. */
  integer?(value: number, seed: number): number;
}

/** How keys and nodes are hashed. Processes that share a placement must use the same options. */
export interface HashOptions {
  /** Default: `murmur3`. */
  readonly hash?: HashFunction | undefined;
  /**
   * 0 .. 2^32 - 1, default 0. Use different seeds in two tiers that place the same keys, such as a cache in front of a
   * store. With the same seed, a node of the second tier gets keys from only one node of the first tier.
   */
  readonly seed?: number | undefined;
}

/** MurmurHash3_x86_32, the default. It is fast, but not keyed: a client can choose keys that all go to one node. */
export const murmur3: HashFunction = {
  name: "murmur3-32",
  bytes: (bytes, seed) => murmur3Bytes(bytes, seed) >>> 0,
  string: (text, seed) => murmur3String(text, seed) >>> 0,
  integer: (value, seed) => murmur3Integer(value, seed) >>> 0,
};

const encoder = new TextEncoder();

export class KeyHash {
  /** The hash function's name and the seed, as they appear in fingerprints. */
  readonly name: string;
  readonly #seed: number;
  readonly #bytes: (bytes: Uint8Array, seed: number) => number;
  readonly #string: (text: string, seed: number) => number;
  readonly #integer: (value: number, seed: number) => number;

  constructor(options: HashOptions) {
    if (typeof options !== "object" || options === null)
      throw new InvalidOptionError("Options must be an object.");
    const hash = options.hash ?? murmur3;
    const seed = options.seed ?? 0;
    if (typeof hash.name !== "string" || hash.name === "" || typeof hash.bytes !== "function")
      throw new InvalidOptionError("hash must be a HashFunction: an object with a name and bytes().");
    if (hash !== murmur3)
      for (const method of ["bytes", "string", "integer"] as const)
        refuseAsync(`hash.${method}`, hash[method], InvalidOptionError);
    if (!Number.isInteger(seed) || seed < 0 || seed > 0xffffffff)
      throw new InvalidOptionError(`seed must be an integer from 0 to 2^32 - 1, not ${seed}.`);
    this.name = `${hash.name},seed=${seed}`;
    this.#seed = seed;
    this.#bytes =
      hash === murmur3 ? murmur3Bytes : (bytes, seed) => checked("hash.bytes", hash.bytes(bytes, seed));
    this.#string = hash === murmur3 ? murmur3String : textHash(hash);
    this.#integer = hash === murmur3 ? murmur3Integer : integerHash(hash);
  }

  /** The key's hash: an integer from 0 to 2^32 - 1. */
  of(key: Key): number {
    return this.bits(key) >>> 0;
  }

  /** The hash as a signed integer. Lookups use it, because engines never box signed 32-bit integers. */
  bits(key: Key): number {
    if (typeof key === "string") return this.#string(key, this.#seed) | 0;
    if (typeof key === "number" && Number.isSafeInteger(key)) return this.#integer(key, this.#seed) | 0;
    // `instanceof` would refuse the bytes of another realm.
    if (ArrayBuffer.isView(key) && key[Symbol.toStringTag] === "Uint8Array")
      return this.#bytes(key, this.#seed) | 0;
    const what = typeof key === "number" ? String(key) : key === null ? "null" : typeof key;
    throw new InvalidKeyError(`A key must be a string, a Uint8Array or a safe integer, not ${what}.`);
  }

  /** The hash of a string under another seed. Nodes need two hashes, because a single 32-bit hash could collide. */
  salted(text: string, salt: number): number {
    return this.#string(text, this.#seed ^ salt) >>> 0;
  }
}

/** From here on, the low 32 bits of a number are all 0. */
const hashMax = 2 ** 84;

/** Returns a hash function's result. Throws for a value that would be read as 0, which gives all keys to one node. */
function checked(name: string, hash: number): number {
  if (Number.isSafeInteger(hash)) return hash;
  const value = syncResult(name, hash, InvalidOptionError) ?? Number.NaN;
  const type = typeof value;
  // Decimal text and large fractions spread keys well.
  const size = ["number", "string", "object"].includes(type) ? Math.abs(value) : Number.NaN;
  if (type !== "number" && Number.isNaN(size))
    throw new InvalidOptionError(
      `${name} must return an integer from 0 to 2^32 - 1, not a value of the type ${type}. Convert a digest with readUInt32LE(0).`,
    );
  if (size !== 0 && !(size >= 1 && size < hashMax))
    throw new InvalidOptionError(
      `${name} has returned ${size >= hashMax ? "far more than 32 bits" : size < 1 ? "a fraction" : hash}, which would give all such keys one owner. Return an integer from 0 to 2^32 - 1.`,
    );
  return hash;
}

function textHash(hash: HashFunction): (text: string, seed: number) => number {
  if (hash.string !== undefined) return (text, seed) => checked("hash.string", hash.string!(text, seed));
  return (text, seed) => checked("hash.bytes", hash.bytes(encoder.encode(text), seed));
}

function integerHash(hash: HashFunction): (value: number, seed: number) => number {
  if (hash.integer !== undefined) return (value, seed) => checked("hash.integer", hash.integer!(value, seed));
  return (value, seed) => {
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setBigInt64(0, BigInt(value), true);
    return checked("hash.bytes", hash.bytes(bytes, seed));
  };
}
