import { areEqual } from "../../collections.ts";
import { PendingFullError } from "../../errors.ts";
import type { MissingCause } from "../replicas.ts";

interface Held {
  readonly bytes: Uint8Array;
  readonly missing: MissingCause;
}

const none: readonly MissingCause[] = [];

/** A bounded buffer for updates that depend on missing operations. */
export class Pending {
  readonly #bytesMax: number;
  #held: Held[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The missing operations that each pending update needs. */
  get missing(): readonly MissingCause[] {
    return this.#held.length === 0 ? none : this.#held.map(({ missing }) => missing);
  }

  /** Throws PendingFullError if there is no room for an update of `bytes` bytes. */
  admit(bytes: number, sizeSoFar: number): void {
    if (this.#bytes + sizeSoFar + bytes > this.#bytesMax) throw new PendingFullError(bytes, this.#bytesMax);
  }

  hold(bytes: Uint8Array, missing: MissingCause): void {
    if (this.holds(bytes)) return;
    this.#held.push({ bytes: new Uint8Array(bytes), missing });
    this.#bytes += bytes.length;
  }

  holds(bytes: Uint8Array): boolean {
    return this.#held.some((held) => areEqual(held.bytes, bytes));
  }

  /** Removes and returns the updates whose first missing operations have arrived. Others may still be missing. */
  takeReady(next: (replica: string) => number): Uint8Array[] {
    if (this.#held.length === 0) return [];
    const ready: Uint8Array[] = [];
    const kept: Held[] = [];
    for (const held of this.#held)
      if (next(held.missing.replica) >= held.missing.to) ready.push(held.bytes);
      else kept.push(held);
    this.#held = kept;
    this.#bytes -= ready.reduce((sum, { length }) => sum + length, 0);
    return ready;
  }
}
