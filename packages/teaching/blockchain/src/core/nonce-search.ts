import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { type Header, serializeHeader } from "./headers/header.ts";
import { targetOf } from "./headers/target.ts";

const nonces: number = 2 ** 32;
/** SHA-256 processes blocks of 64 bytes, and the nonce is in the second block. */
const fixedBytes = 64;

/** Searches for a header's nonce. The constant first part of the header is hashed only once. */
export class NonceSearch {
  readonly #prefix: ReturnType<typeof sha256.create>;
  readonly #rest: Uint8Array;
  readonly #view: DataView;
  readonly #target: Uint8Array;
  #next: number;

  constructor(header: Header, from: number) {
    const bytes = serializeHeader(header);
    this.#prefix = sha256.create().update(bytes.subarray(0, fixedBytes));
    this.#rest = bytes.slice(fixedBytes);
    this.#view = new DataView(this.#rest.buffer);
    this.#target = hexToBytes(targetOf(header.bits).toString(16).padStart(64, "0"));
    this.#next = from;
  }

  /** Tries the next `count` nonces. Returns the first valid one. */
  try(count: number): number | undefined {
    for (let i = 0; i < count; i++) {
      const nonce = this.#next;
      this.#next = (nonce + 1) % nonces;
      this.#view.setUint32(12, nonce, true);
      if (this.#isLow(sha256(this.#prefix.clone().update(this.#rest).digest()))) return nonce;
    }
    return undefined;
  }

  /** Compares a hash with the target. The last byte is the most significant. */
  #isLow(hash: Uint8Array): boolean {
    for (let i = 0; i < 32; i++) {
      const difference = hash[31 - i]! - this.#target[i]!;
      if (difference !== 0) return difference < 0;
    }
    return true;
  }
}
