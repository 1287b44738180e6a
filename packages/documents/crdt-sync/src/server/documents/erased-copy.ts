import { CrdtError } from "@coterie/crdt";
import { decodeLike, encodeWithoutHistory, rewriteUpdate } from "@coterie/crdt/history";
import { type Content, type ContentVersion, totalOf } from "../../content.ts";

/** An open document without its deleted content. It serves the clients that may not read the history. */
export class ErasedCopy {
  readonly #original: () => Content;
  /** Undefined if the original keeps no history. */
  #copy: Content | undefined;
  /** The version to which `follow` has led. */
  #version: ContentVersion;

  constructor(original: () => Content, keepsHistory: boolean) {
    this.#original = original;
    if (keepsHistory) this.#copy = this.#decode();
    this.#version = original().version();
  }

  get content(): Content {
    if (this.#copy && totalOf(this.#copy) !== totalOf(this.#original())) this.#copy = this.#decode();
    return this.#copy ?? this.#original();
  }

  /** Takes an update that the original has applied, and returns its changes. Even a short update may repeat deleted content. */
  follow(update: Uint8Array): Uint8Array {
    const before = this.#version;
    this.#version = this.#original().version();
    try {
      this.#copy?.apply(update);
      return rewriteUpdate(this.content, before, update);
    } catch (error) {
      // The program has discarded history.
      if (!(error instanceof CrdtError)) throw error;
      this.#copy &&= this.#decode();
      return this.content.encode();
    }
  }

  #decode(): Content {
    const original = this.#original();
    return decodeLike(original, encodeWithoutHistory(original));
  }
}
