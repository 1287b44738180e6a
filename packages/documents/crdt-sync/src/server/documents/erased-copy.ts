import { CrdtError } from "@coterie/crdt";
import { decodeLike, encodeWithoutHistory } from "@coterie/crdt/history";
import { missingIn, type OtherCopy } from "../../catch-up.ts";
import { type Content, sourceOf, totalOf } from "../../content.ts";

/** A longer update may repeat earlier operations, as a whole document does. */
const KEYSTROKE_BYTES_MAX = 128;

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

  /** Takes an update that the original has applied. Returns it without deleted content, or undefined if it can have none. */
  follow(update: Uint8Array): Uint8Array | undefined {
    const [before, total] = [sourceOf(this.#copy).version(), totalOf(this.#copy)];
    try {
      this.#copy.apply(update);
      if (totalOf(this.#current()) === total + 1 && update.length <= KEYSTROKE_BYTES_MAX) return undefined;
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
    return decodeLike(original, encodeWithoutHistory(original), { replica: original.replica });
  }
}
