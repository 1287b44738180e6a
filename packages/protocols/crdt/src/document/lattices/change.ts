import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { eventsOf } from "../../kernel/causal.ts";
import { compareDots, writeDot } from "../../kernel/dots.ts";
import { isBefore } from "../entries/entry.ts";
import { Feature } from "../feature.ts";
import type { AnyLattices, Deltas } from "./lattices.ts";

/** Is `writeDeltas` in programs with lattices. */
export const deltaWriter: Feature<(deltas: Deltas) => Uint8Array> = new Feature();

/** Minimum size of an entry with its event. */
const DELTA_BYTES_MIN = 12;

/**
 * The changes that one transaction made to lattices, either as deltas or encoded. Most changes are sent only once, in a short
 * update, and never need the canonical encoding. It is therefore created on demand.
 */
export class Change {
  #deltas: Deltas | undefined;
  #bytes: Uint8Array | undefined;
  /** The encoded size when the change was sent or received. */
  size: number | undefined;
  /** The length of each part's content, if the update contained it. */
  lengths: readonly number[] | undefined;

  private constructor(deltas: Deltas | undefined, bytes: Uint8Array | undefined, size?: number) {
    this.#deltas = deltas;
    this.#bytes = bytes;
    this.size = size ?? bytes?.length;
  }

  static of(deltas: Deltas, size?: number): Change {
    return new Change(deltas, undefined, size);
  }

  static from(bytes: Uint8Array): Change {
    return new Change(undefined, bytes);
  }

  get bytes(): Uint8Array {
    if (this.#bytes === undefined) {
      this.#bytes = deltaWriter.required(this.#deltas!);
      this.#deltas = undefined;
      this.size = this.#bytes.length;
    }
    return this.#bytes;
  }

  /** The deltas, for the document where the change was made or received. */
  deltasIn(lattices: AnyLattices): Deltas {
    return this.#deltas ?? this.readIn(lattices);
  }

  /** Decodes the deltas for another document. */
  readIn(lattices: AnyLattices): Deltas {
    return lattices.readDeltas(new Reader(this.bytes), this.lengths);
  }

  /** The encoded size if it is at most `max`. Otherwise, the result may be any number above `max`. */
  sizeWithin(max: number): number {
    const least = DELTA_BYTES_MIN * (this.#deltas?.length ?? 0);
    if (this.size === undefined && least > max) return least;
    return this.size ?? this.bytes.length;
  }
}

/** The deltas, sorted by key. */
export function inOrder(deltas: Deltas): Deltas {
  return deltas.toSorted((a, b) => (isBefore(a[0], b[0]) ? -1 : 1));
}

/** Encodes a change for the history. Equal changes have equal bytes. */
export function writeDeltas(deltas: Deltas): Uint8Array {
  const writer = new Writer();
  writer.uint(deltas.length);
  for (const [entry, delta] of inOrder(deltas)) {
    writer.text(entry.key);
    // A list of events is usually shorter than a context. The sender and the receiver may have the events in different orders,
    // so sort them.
    const events = [...eventsOf(delta)].sort(compareDots);
    writer.uint(events.length);
    for (const dot of events) writeDot(writer, dot);
    entry.shape.dots!.write(writer, delta.store);
  }
  return writer.bytes();
}
