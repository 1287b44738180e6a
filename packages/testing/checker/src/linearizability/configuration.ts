import type { Timeline } from "./timeline.ts";

/**
 * The set of linearized operations, as bits. It contains all required operations before `first`, and no operation that was
 * called after `first` returned. So only the operations in between are needed to compare two configurations.
 */
export class Configuration {
  readonly required: Int32Array;
  readonly optional: Int32Array;
  /** The first required operation that is not linearized, or the number of required operations if all are. */
  first = 0;
  /** A 32-bit fingerprint of `required`. */
  fingerprint = 0;
  readonly #timeline: Timeline;
  readonly #fingerprints: Int32Array;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
    this.required = new Int32Array((timeline.required + 31) >>> 5);
    this.optional = new Int32Array((timeline.spans.length - timeline.required + 31) >>> 5);
    this.#fingerprints = Int32Array.from({ length: timeline.required }, (_, i) => avalanche(i + 1));
  }

  has(operation: number): boolean {
    const required = this.#timeline.required;
    return operation < required
      ? bit(this.required, operation) !== 0
      : bit(this.optional, operation - required) !== 0;
  }

  add(operation: number): void {
    if (!this.#toggle(operation)) return;
    while (this.first < this.#timeline.required && bit(this.required, this.first) !== 0) this.first++;
  }

  delete(operation: number): void {
    if (this.#toggle(operation) && operation < this.first) this.first = operation;
  }

  /** Adds or removes an operation. Returns whether it is required. */
  #toggle(operation: number): boolean {
    const { required } = this.#timeline;
    const isRequired = operation < required;
    if (isRequired) {
      flip(this.required, operation);
      this.fingerprint ^= this.#fingerprints[operation]!;
    } else flip(this.optional, operation - required);
    return isRequired;
  }
}

function bit(bits: Int32Array, index: number): number {
  return bits[index >>> 5]! & (1 << (index & 31));
}

function flip(bits: Int32Array, index: number): void {
  bits[index >>> 5]! ^= 1 << (index & 31);
}

/** Murmur3's finalizer, which gives similar numbers independent fingerprints, as Zobrist hashing requires. */
function avalanche(n: number): number {
  let h = Math.imul(n, 0x9e3779b1);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
