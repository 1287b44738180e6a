import { endsWithin, type Host } from "@coterie/node-kit";
import { type Content, sourceOf } from "../../content.ts";
import type { DocumentStore } from "../storage/document-store.ts";
import { digestOfVersion } from "../storage/saver.ts";

/** How often the server tries again to repair documents of which it has found no good copy. */
const RETRY_MS = 10_000;
/** How long a caller waits while the server fetches the changes that its journal has lost. */
const CATCH_UP_MS = 10_000;

/** The other servers, as sources of good copies. */
export interface CopySources {
  /** Asks the peers for a document, as updates since `version`. Throws `DocumentDeletedError`. */
  copiesOf(name: string, version: Uint8Array): Promise<readonly Uint8Array[]>;
  /** Soon after the start, waits until there are peers to ask. Resolves with whether it is worth asking again. */
  awaitPeers(): Promise<boolean>;
}

/** Replaces the damaged files of documents. */
export class Repairs {
  /** Undefined if the server has no peers. */
  sources: CopySources | undefined;
  /** The bytes of the imports in progress, by document. A backup counts as a good copy. */
  readonly imports: Map<string, Uint8Array> = new Map();
  readonly #host: Host;
  readonly #store: DocumentStore;
  readonly #repair: (name: string) => Promise<unknown>;
  /** The updates that the journal had when a repair first needed them. */
  readonly #journaled = new Map<string, readonly Uint8Array[]>();
  #cancel: (() => void) | undefined;
  #isRunning = false;
  #hasNewDamage = false;
  #isClosed = false;

  /** `repair` opens a document, which calls `restore`, or saves it from memory if it is already open. */
  constructor(host: Host, store: DocumentStore, repair: (name: string) => Promise<unknown>) {
    this.#host = host;
    this.#store = store;
    this.#repair = repair;
    store.saved.onDamage = () => {
      this.#hasNewDamage = true;
      if (!this.#isRunning) this.#schedule(0);
    };
  }

  /** Rebuilds and saves a document that is not open. Resolves with false if there is no good copy. */
  async restore(name: string, create: () => Content): Promise<boolean> {
    if (await this.#rebuild(name, create())) return true;
    return (await this.sources?.awaitPeers()) === true && this.#rebuild(name, create());
  }

  /** Waits a while if the journal has lost changes. Throws `JournalCorruptError` if they are still missing. */
  async whenComplete(): Promise<void> {
    const { loss } = this.#store;
    if (loss.error) await endsWithin(this.#host.clock, loss.ended, { timeoutMs: CATCH_UP_MS });
    if (loss.error) throw loss.error;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#store.loss.close();
  }

  async #rebuild(name: string, content: Content): Promise<boolean> {
    const store = this.#store;
    const source = sourceOf(content);
    const copies = [...((await this.sources?.copiesOf(name, source.version())) ?? [])];
    if (this.imports.has(name)) copies.push(this.imports.get(name)!);
    for (const copy of copies) source.apply(copy);
    const isAsSaved = (): boolean => digestOfVersion(source.version()) === store.saved.digestOf(name);
    let isGood = copies.length > 0;
    if (!isAsSaved()) {
      // The journal may have changes that have not reached a peer yet. It may even have all changes.
      if (!this.#journaled.has(name)) this.#journaled.set(name, await store.journaled(name));
      for (const update of this.#journaled.get(name) ?? []) {
        source.apply(update);
        isGood ||= isAsSaved();
      }
    }
    if (!isGood) return false;
    for (const update of store.unsaved.updates(name)) source.apply(update);
    if (source.pendingBytes > 0)
      this.#host.warn(`The document ${name} has lost recent changes that no other server had received.`);
    await store.save(name, content.encode({ history: true }), digestOfVersion(source.version()), true);
    this.#journaled.delete(name);
    store.catalog.changed(name);
    return true;
  }

  #schedule(inMs: number): void {
    const { clock } = this.#host;
    this.#cancel?.();
    if (!this.#isClosed) this.#cancel = clock.wake(clock.now() + inMs, () => void this.#repairAll());
  }

  async #repairAll(): Promise<void> {
    const { damaged } = this.#store.saved;
    this.#isRunning = true;
    this.#hasNewDamage = false;
    // The damage has been reported, and each caller that needs the document gets the error.
    for (const name of [...damaged]) if (damaged.has(name)) await this.#repair(name).catch(() => {});
    this.#isRunning = false;
    for (const name of this.#journaled.keys()) if (!damaged.has(name)) this.#journaled.delete(name);
    if (damaged.size > 0) this.#schedule(this.#hasNewDamage ? 0 : RETRY_MS);
  }
}
