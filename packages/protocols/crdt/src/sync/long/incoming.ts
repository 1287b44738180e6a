import { type Have, type Part, partsOf, type TransferId, WINDOW } from "./frames.ts";

/** Approximate memory overhead per part. Without it, many tiny parts could take far more memory than their bytes. */
export const overheadBytes = 256;

/** The memory needed to receive a whole message of `length` bytes in parts of `size` bytes. */
export function neededBytes(length: number, size: number): number {
  return length + (partsOf(length, size) + 1) * overheadBytes;
}

/** A long message of which only some parts have arrived. Memory is used only for these parts. */
export class Incoming {
  readonly id: TransferId;
  readonly #length: number;
  readonly #size: number;
  readonly #count: number;
  readonly #parts = new Map<number, Uint8Array>();
  /** The first missing part. */
  #base = 0;
  heldBytes: number = overheadBytes;
  lastSeenMs: number;

  constructor({ id, length, size }: Part, nowMs: number) {
    this.id = id;
    this.#length = length;
    this.#size = size;
    this.#count = partsOf(length, size);
    this.lastSeenMs = nowMs;
  }

  get complete(): boolean {
    return this.#base === this.#count;
  }

  /** The memory needed to keep a part; 0 if the part is not needed. */
  cost({ length, size, index, bytes }: Part): number {
    const useful =
      length === this.#length &&
      size === this.#size &&
      index >= this.#base &&
      index < this.#base + WINDOW &&
      !this.#parts.has(index);
    return useful ? bytes.length + overheadBytes : 0;
  }

  /** Keeps a part for which `cost` returned more than 0. */
  take(part: Part, nowMs: number): void {
    this.heldBytes += this.cost(part);
    this.lastSeenMs = nowMs;
    this.#parts.set(part.index, part.bytes);
    while (this.#parts.has(this.#base)) this.#base++;
  }

  have(): Have {
    let mask = 0;
    for (let bit = 0; bit < WINDOW; bit++) if (this.#parts.has(this.#base + bit)) mask |= 1 << bit;
    return { kind: "have", id: this.id, base: this.#base, mask: mask >>> 0 };
  }

  message(): Uint8Array {
    const message = new Uint8Array(this.#length);
    for (const [index, bytes] of this.#parts) message.set(bytes, index * this.#size);
    return message;
  }
}
