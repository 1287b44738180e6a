import type { Entry } from "../entries/entry.ts";
import { Feature } from "../feature.ts";
import type { Deltas } from "./deltas.ts";
import type { Sweep } from "./sweep.ts";

/** Encodes a change by itself, in programs with lattices. Equal changes have equal bytes. */
export const changeEncoder: Feature<(change: Change) => Uint8Array> = new Feature();

/** Minimum size of an entry with its event. */
const DELTA_BYTES_MIN = 32;

/** The changes that one transaction has made to lattices, or the result of many. Their entries belong to one document. */
export class Change {
  readonly deltas: Deltas;
  /** The encoded size and the overhead, once the change was sent or received. */
  size: number | undefined;
  /** Whether it is the effect of several transactions, whose runs share it. */
  readonly isResult: boolean;

  constructor(deltas: Deltas, size?: number, isResult = false) {
    this.deltas = deltas;
    this.size = size;
    this.isResult = isResult;
  }

  static of(deltas: Deltas): Change {
    return new Change(deltas);
  }

  /** The same change for another document, whose shape has all its fields. */
  within(top: Entry): Change {
    return new Change(
      this.deltas.map(([entry, delta]) => [entry.within(top), delta]),
      this.size,
    );
  }

  /** Whether it has the removal of a record key. */
  get removesKey(): boolean {
    return this.deltas.some(([, delta]) => (delta as Sweep).isOfKey);
  }

  /** The size if it is at most `max`. Otherwise, the result may be any number above `max`. */
  sizeWithin(max: number): number {
    const least = DELTA_BYTES_MIN * this.deltas.length;
    if (this.size === undefined && least > max) return least;
    this.size ??= least + changeEncoder.required(this).length;
    return this.size;
  }
}
