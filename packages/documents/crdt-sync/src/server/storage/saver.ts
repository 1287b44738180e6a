import { createHash } from "node:crypto";
import type { SharedDocument } from "../documents/shared-document.ts";
import type { DocumentStore } from "./document-store.ts";

/** A document is saved again when the updates since its last save are larger than the document, and at least this large. */
const UNSAVED_BYTES = 1 << 16;
/** A longer update may not fit into the journal, so the whole document is saved instead. */
const UPDATE_BYTES_MAX = 1 << 21;

export interface SaverHooks {
  isDeleted(name: string): boolean;
  /** Whether `onChange` must still be called for the document, if need be after a restart. */
  isReportDue(name: string): boolean;
  /** Throws if the journal must not grow by an update of this size. */
  admit?(bytes: number): void;
  failed(shared: SharedDocument, error: unknown): void;
}

/** Writes one open document to disk: each update to the journal, and from time to time the whole document. */
export class Saver {
  /** Resolves once all saves so far have finished. */
  saving: Promise<void> = Promise.resolve();
  readonly #store: DocumentStore;
  readonly #hooks: SaverHooks;
  #savedBytes = 0;
  /** Whether a save for the size of the updates is pending. Until it ends, they still count as unsaved. */
  #isShortening = false;
  /** A failure closes the document. It may then be opened again, so this copy must not be saved any more. */
  #hasFailed = false;

  constructor(store: DocumentStore, hooks: SaverHooks) {
    this.#store = store;
    this.#hooks = hooks;
  }

  /** Resolves once the update is on disk. */
  async append(shared: SharedDocument, update: Uint8Array): Promise<void> {
    try {
      this.#hooks.admit?.(update.length);
      if (update.length <= UPDATE_BYTES_MAX) await this.#store.append(shared.name, update);
      else if (!(await this.#save(shared, true, true)))
        throw new Error("The document was closed before a long update was saved.");
    } catch (error) {
      this.#fail(shared, error);
      throw error;
    }
    // If the document was closed during the write, the next one to open it saves it.
    if (
      !shared.isClosed &&
      !this.#isShortening &&
      this.#store.unsaved.bytes(shared.name) > Math.max(UNSAVED_BYTES, this.#savedBytes)
    ) {
      this.#isShortening = true;
      const end = (): void => {
        this.#isShortening = false;
      };
      this.save(shared).then(end, end);
    }
  }

  /** Saves the whole document after earlier saves. Resolves with false if that is not possible yet. */
  save(shared: SharedDocument, mayKeepPlace = true): Promise<boolean> {
    return this.#save(shared, mayKeepPlace, false);
  }

  /** While updates are pending, a save cannot shorten the journal, so it happens only if it `isRequired`. */
  #save(shared: SharedDocument, mayKeepPlace: boolean, isRequired: boolean): Promise<boolean> {
    const { name, source, recorder } = shared;
    const saving = this.saving.then(async () => {
      if (this.#hasFailed) return false;
      if ((source.pendingBytes > 0 && !isRequired) || this.#hooks.isDeleted(name)) return false;
      const bytes = recorder?.encode() ?? source.content.encode();
      this.#savedBytes = bytes.length;
      const keepsPlace = mayKeepPlace && this.#hooks.isReportDue(name);
      const digest = digestOfVersion(source.version());
      // A stored journal may contain pending updates, and encode() leaves them out.
      if (source.pendingBytes > 0) await this.#store.saveAndKeepUpdates(name, bytes, digest);
      else await this.#store.save(name, bytes, digest, keepsPlace);
      return true;
    });
    this.saving = saving.then(
      () => {},
      (error) => this.#fail(shared, error),
    );
    return saving;
  }

  /** Discards the document's history if it has at least `changesMin` changes. No client may have it open, or its undo is lost. */
  async discardHistory(shared: SharedDocument, changesMin: number): Promise<void> {
    const { name, content, source } = shared;
    if (!("root" in content) || source.pendingBytes > 0) return;
    const changes = [...content.version().seen.values()].reduce((sum, count) => sum + count, 0);
    const before = (await this.#store.historyLengths(name)).at(-1) ?? 0;
    if (changes - before < changesMin) return;
    await shared.recorder?.beforeForgetting();
    const forgotten = content.forgetForAll();
    if (forgotten === undefined) return;
    await this.#store.saveHistory(name, changes, forgotten);
    await this.save(shared);
  }

  #fail(shared: SharedDocument, error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#hooks.failed(shared, error);
  }
}

export function digestOfVersion(version: Uint8Array): string {
  return createHash("sha256").update(version).digest().toString("base64", 0, 15);
}
