import { endsWithin, type Host } from "@coterie/node-kit";
import type { DocumentStore } from "./document-store.ts";

/** Above this size, the documents with the oldest updates are saved, so that the journal can be trimmed. */
const JOURNAL_BYTES = 1 << 26;
/** A save may itself wait for an update, so an update waits no longer than this. */
const DELAY_MS = 1_000;

export interface JournalBoundParts {
  readonly host: Pick<Host, "clock" | "warn">;
  readonly store: Pick<DocumentStore, "journalBytes" | "journalEnd" | "unsaved" | "move">;
  readonly save: (name: string) => Promise<unknown>;
  readonly isClosed: () => boolean;
}

/** Keeps the journal of all documents bounded. Writers that are faster than the saves are first delayed, and then refused. */
export class JournalBound {
  readonly #parts: JournalBoundParts;
  readonly #bytes: number;
  /** How much the last pass had to keep in the journal. */
  #movedBytes = 0;
  #pass: Promise<void> | undefined;
  /** The size of the updates since the pass began. */
  #addedBytes = 0;

  constructor(parts: JournalBoundParts, bytes: number = JOURNAL_BYTES) {
    this.#parts = parts;
    this.#bytes = bytes;
  }

  /** Called before an update is written. Throws if the journal must not grow. */
  admit(bytes: number): void {
    if (this.#pass && this.#addedBytes > this.#bytes)
      throw new Error("Changes arrive faster than the disk saves the documents.");
    this.#addedBytes += bytes;
  }

  /** Called after an update is written. Resolves once the writer may go on. */
  async written(): Promise<void> {
    const { store, host } = this.#parts;
    if (!this.#pass && store.journalBytes > this.#bytes + this.#movedBytes) {
      this.#addedBytes = 0;
      this.#pass = this.#shorten()
        .catch((error: unknown) => host.warn(`The journal of the documents stays long: ${String(error)}`))
        .finally(() => {
          this.#pass = undefined;
        });
    }
    if (this.#pass && this.#addedBytes > this.#bytes / 4)
      await endsWithin(host.clock, this.#pass, { timeoutMs: DELAY_MS });
  }

  async #shorten(): Promise<void> {
    const { store, host, save, isClosed } = this.#parts;
    const until = Math.max(store.journalEnd - 0.75 * this.#bytes, store.unsaved.oldest?.position ?? 0);
    this.#movedBytes = 0;
    for (let { oldest } = store.unsaved; oldest && oldest.position <= until; { oldest } = store.unsaved) {
      const { name } = oldest;
      if (isClosed()) return;
      await save(name).catch((error: unknown) =>
        host.warn(`The document ${name} could not be saved: ${String(error)}`),
      );
      if (store.unsaved.oldest !== oldest || isClosed()) continue;
      // A document that waits for missing changes cannot be saved.
      this.#movedBytes += store.unsaved.bytes(name);
      await store.move(name);
    }
  }
}
