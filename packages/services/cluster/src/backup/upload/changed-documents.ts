import type { DocumentServer, ExportedDocument } from "@coterie/crdt-sync";
import { type Clock, errorText } from "@coterie/host";
import { objectBytes } from "../format/archive.ts";

/** How long documents may delay a segment. */
const exportMs = 200;
const retryMs = 30_000;

/** Knows which documents the backup lacks. */
export class ChangedDocuments {
  readonly #clock: Clock;
  readonly #server: () => DocumentServer | undefined;
  #lastChange = 0;
  /** Whether documents were taken, and are not in the bucket yet. */
  #areTaken = false;
  readonly #changed: Set<string> = new Set();
  /** Documents that an earlier uploader may have missed. They are uploaded when there is time. */
  #doubtful: Set<string> | undefined;
  readonly #failed: Map<string, { readonly retryAt: number; readonly text: string }> = new Map();

  constructor(clock: Clock, server: () => DocumentServer | undefined) {
    this.#clock = clock;
    this.#server = server;
  }

  /** Why a document is missing from the backup. */
  get problem(): string | undefined {
    return this.#failed.values().next().value?.text;
  }

  /** Grows with each change of a document. */
  get lastChange(): number {
    return this.#server()?.changes?.(this.#lastChange).lastChange ?? this.#lastChange;
  }

  get areDue(): boolean {
    const changes = this.#server()?.changes?.(this.#lastChange);
    if (changes === undefined) return false;
    if (this.#doubtful === undefined) this.#doubtful = new Set(changes.names);
    else for (const name of changes.names) this.#changed.add(name);
    this.#lastChange = changes.lastChange;
    for (const [name, { retryAt }] of this.#failed) if (retryAt <= this.#clock.now()) this.#changed.add(name);
    return this.#areTaken || this.#changed.size + this.#doubtful.size > 0;
  }

  /** Forgets all changes so far, because a base will have them. */
  skip(): void {
    if (!this.areDue) return;
    this.#changed.clear();
    this.#doubtful!.clear();
  }

  /** Exports the next documents. Call `settle` once their upload has ended. */
  async take(signal: AbortSignal): Promise<ExportedDocument[]> {
    const documents: ExportedDocument[] = [];
    if (!this.areDue) return documents;
    this.#areTaken = true;
    const endAt = this.#clock.now() + exportMs;
    let bytes = 0;
    for (const names of [this.#changed, this.#doubtful!])
      for (const name of names) {
        if (bytes >= objectBytes || this.#clock.now() >= endAt) return documents;
        this.#changed.delete(name);
        this.#doubtful!.delete(name);
        try {
          for await (const one of this.#server()!.export({ names: [name], signal, timeoutMs: 5_000 })) {
            documents.push(one);
            bytes += one.bytes.length;
          }
          this.#failed.delete(name);
        } catch (error) {
          signal.throwIfAborted();
          const text = `The document ${name} cannot be read: ${errorText(error)}`;
          this.#failed.set(name, { retryAt: this.#clock.now() + retryMs, text });
        }
      }
    return documents;
  }

  settle(notStored: readonly ExportedDocument[]): void {
    this.#areTaken = false;
    for (const { name } of notStored) this.#changed.add(name);
  }
}
