import { CrdtError } from "@coterie/crdt";
import { decodeLike, encodeWithoutHistory } from "@coterie/crdt/history";
import { missingIn, type OtherCopy } from "../../catch-up.ts";
import { type Content, sourceOf, totalOf } from "../../content.ts";

/** A copy of an open document that erases deleted content. It serves the clients that may not read the history. */
export class ErasedCopy {
  readonly #original: () => Content;
  #copy: Content;

  constructor(original: () => Content) {
    this.#original = original;
    this.#copy = this.#decode();
  }

  missingIn(other: OtherCopy): Uint8Array | undefined {
    return missingIn(other, this.#current(), true);
  }

  since(version: Uint8Array): Uint8Array | undefined {
    return sourceOf(this.#current()).since(version);
  }

  /** Takes an update that the original has applied, and returns its changes. Even a short update may repeat deleted content. */
  follow(update: Uint8Array): Uint8Array {
    const before = sourceOf(this.#copy).version();
    try {
      this.#copy.apply(update);
      return this.since(before) ?? this.#copy.encode();
    } catch (error) {
      // The program has discarded history.
      if (!(error instanceof CrdtError)) throw error;
      this.#copy = this.#decode();
      return this.#copy.encode();
    }
  }

  #current(): Content {
    if (totalOf(this.#copy) !== totalOf(this.#original())) this.#copy = this.#decode();
    return this.#copy;
  }

  #decode(): Content {
    const original = this.#original();
    return decodeLike(original, encodeWithoutHistory(original));
  }
}
