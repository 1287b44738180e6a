import { createHash } from "node:crypto";
import { createDocument, createText, decodeDocument, decodeText, type Schema } from "@coterie/crdt";
import type { Chosen, Host } from "@coterie/node-kit";
import { JournalFailedError } from "@coterie/storage";
import type { Content } from "../content.ts";
import { DocumentsFullError } from "../errors.ts";
import type { ServeOptions } from "../options.ts";
import type { Catalog } from "./catalog.ts";
import type { DocumentStore } from "./document-store.ts";
import { companionKind } from "./names.ts";
import { Peers } from "./peers.ts";
import { SharedDocument } from "./shared-document.ts";

/** A document is saved again when the updates since its last save are larger than the document, and at least this large. */
const UNSAVED_BYTES = 1 << 16;
/** Beyond this journal size, documents are saved, oldest updates first, so that the journal can be truncated. */
const JOURNAL_BYTES = 1 << 26;
const CLOSING_SAVES_MS = 500;
/** A longer update may not fit into the journal, so the whole document is saved instead. */
const UPDATE_BYTES_MAX = 1 << 21;

type Settings = Pick<Chosen<ServeOptions>, "content" | "idleMs" | "openMax" | "peers" | "forgetAfter">;

interface Open {
  shared: Promise<SharedDocument>;
  /** Number of running calls of `use`. */
  holders: number;
  /** Resolves once all saves so far have finished. */
  saving: Promise<void>;
  savedBytes: number;
  cancelIdle: (() => void) | undefined;
  /** Set by the first call of `use`. Resolves once the peers were asked for the document, if this server lacked it. */
  fetched?: Promise<void>;
}

/** The open documents. Each is closed when it has not been used for a while. */
export class Documents {
  readonly #host: Host;
  readonly #store: DocumentStore;
  readonly #settings: Settings;
  readonly #open = new Map<string, Open>();
  readonly #peers: Peers;
  /** Lists the other servers; undefined if there will never be any. */
  readonly servers: (() => readonly string[]) | undefined;
  /** Asks the other servers for a document that this server lacks. Must not throw. */
  fetch: (name: string) => Promise<void> = async () => {};
  /** The schemas of companion documents, by kind. */
  readonly companionSchemas: Map<string, Schema> = new Map();
  #openings = 0;
  #isClosed = false;

  constructor(host: Host, store: DocumentStore, settings: Settings) {
    this.#host = host;
    this.#store = store;
    this.#settings = settings;
    this.servers = otherServers(host.id, settings.peers);
    this.#peers = new Peers(host, this.servers, (name) => this.use(name, async (shared) => shared));
  }

  get catalog(): Catalog {
    return this.#store.catalog;
  }

  get count(): number {
    return this.#open.size;
  }

  /** Opens a document and passes it to `act`. The document stays open while `act` runs or pages use it. */
  async use<T>(name: string, act: (shared: SharedDocument) => T | Promise<T>): Promise<T> {
    const open = this.#hold(name);
    try {
      open.fetched ??= this.catalog.has(name) ? Promise.resolve() : this.fetch(name);
      await open.fetched;
      // The server may have stopped, or a write may have failed, while the peers were asked.
      if (this.#isClosed) throw new DocumentsFullError();
      const shared = await open.shared;
      return await (this.#open.get(name) === open ? act(shared) : this.use(name, act));
    } finally {
      open.holders--;
      this.#scheduleUnload(name, open);
    }
  }

  /** Like `use`, for work on many documents: asks no peers, and closes the document at once unless it is used otherwise. */
  async visit<T>(name: string, act: (shared: SharedDocument) => T | Promise<T>): Promise<T> {
    const open = this.#hold(name);
    try {
      return await act(await open.shared);
    } finally {
      open.holders--;
      if (open.fetched === undefined && open.holders === 0) await this.#unload(name, open);
      else this.#scheduleUnload(name, open);
    }
  }

  #hold(name: string): Open {
    const open = this.#open.get(name) ?? this.#openDocument(name);
    open.holders++;
    open.cancelIdle?.();
    open.cancelIdle = undefined;
    return open;
  }

  /** Applies an update from another server or from a backup. Resolves once it is on disk. */
  merge(name: string, update: Uint8Array): Promise<void> {
    return this.visit(name, (shared) => {
      shared.applyFromServer(update);
      return shared.whenStored();
    });
  }

  /** Returns a text that is equal on servers that have stored the same changes to a document. */
  async digestOf(name: string): Promise<string> {
    const { digest } = await this.#store.summary(name);
    if (digest !== undefined && !this.#open.has(name) && this.#store.unsavedBytes(name) === 0) return digest;
    return this.visit(name, async (shared) => {
      const current = versionDigest(shared);
      await shared.whenStored();
      return current;
    });
  }

  async describe(name: string): Promise<{ name: string; bytes: number; clients: number }> {
    const { bytes } = await this.#store.summary(name);
    const shared = await this.#open.get(name)?.shared.catch(() => undefined);
    return { name, bytes: bytes + this.#store.unsavedBytes(name), clients: shared?.members ?? 0 };
  }

  /** Logs a warning for the server's operator. */
  warn(document: string, error: unknown): void {
    this.#host.warn?.(`The document ${document} cannot be opened: ${String(error)}`);
  }

  /** Closes all documents. It saves them for a short time; the changes of the others stay in the journal. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#peers.close();
    const { clock } = this.#host;
    const saveUntil = clock.now() + CLOSING_SAVES_MS;
    for (const [name, open] of [...this.#open]) {
      open.cancelIdle?.();
      const shared = await open.shared.catch(() => undefined);
      if (shared === undefined) continue;
      shared.close(false, "stopping", "The server stops.");
      if (this.#store.unsavedBytes(name) > 0 && clock.now() < saveUntil)
        await this.#save(shared, open).catch(() => undefined);
      await open.saving;
    }
    this.#open.clear();
    await this.#store[Symbol.asyncDispose]();
  }

  #openDocument(name: string): Open {
    if (this.#isClosed) throw new DocumentsFullError();
    if (this.#open.size >= this.#settings.openMax) throw new DocumentsFullError(this.#settings.openMax);
    const open: Open = {
      shared: this.#load(name),
      holders: 0,
      saving: Promise.resolve(),
      savedBytes: 0,
      cancelIdle: undefined,
    };
    this.#open.set(name, open);
    open.shared.catch(() => this.#open.delete(name));
    return open;
  }

  #kindOf(name: string): "text" | Schema {
    const { content } = this.#settings;
    const companion = companionKind(name);
    if (companion === undefined) return typeof content === "function" ? content(name) : content;
    const found = this.companionSchemas.get(companion);
    if (found === undefined)
      throw new Error(`This server does not know data of the kind ${companion}. Upgrade it.`);
    return found;
  }

  async #load(name: string): Promise<SharedDocument> {
    const kind = this.#kindOf(name);
    const { whole, updates } = await this.#store.read(name);
    // Each opening gets a new replica id, because a failed write may have lost changes made under the previous id.
    const replica = `${this.#host.id}.${this.#host.epoch}.${this.#openings++}`;
    const content = createContent(kind, whole, replica);
    for (const update of updates) content.apply(update);
    const open = (): Open => this.#open.get(name)!;
    const shared: SharedDocument = new SharedDocument(name, content, {
      store: (update) => this.#append(shared, open(), update),
      changed: () => this.#peers.changed(shared),
      presenceChanged: (replica) => this.#peers.presenceChanged(shared, replica),
      membersChanged: () => {
        this.#peers.membersChanged(shared);
        const current = this.#open.get(name);
        if (current !== undefined) this.#scheduleUnload(name, current);
      },
    });
    this.#peers.add(shared);
    return shared;
  }

  async #append(shared: SharedDocument, open: Open, update: Uint8Array): Promise<void> {
    const { name } = shared;
    this.catalog.changed(name);
    try {
      if (update.length <= UPDATE_BYTES_MAX) await this.#store.append(name, update);
      else if (!(await this.#save(shared, open)))
        throw new Error("A long update depends on changes that are missing.");
    } catch (error) {
      this.#closeFailed(shared, error);
      throw error;
    }
    // If the document was closed during the write, the next one to open it saves it.
    if (this.#isClosed || this.#open.get(name) !== open) return;
    if (this.#store.unsavedBytes(name) > Math.max(UNSAVED_BYTES, open.savedBytes))
      void this.#save(shared, open);
    if (this.#store.journalBytes > JOURNAL_BYTES) void this.#saveOldest();
  }

  /** Saves the whole document after earlier saves. Resolves with false if that is not possible yet. */
  #save(shared: SharedDocument, open: Open): Promise<boolean> {
    const saving = open.saving.then(async () => {
      // Pending updates are only in the journal: encode() leaves them out.
      if (shared.source.pendingBytes > 0) return false;
      const bytes = shared.content.encode();
      open.savedBytes = bytes.length;
      await this.#store.save(shared.name, bytes, versionDigest(shared));
      return true;
    });
    open.saving = saving.then(
      () => {},
      (error) => this.#closeFailed(shared, error),
    );
    return saving;
  }

  async #saveOldest(): Promise<void> {
    const [oldest] = this.#store.unsaved;
    if (oldest === undefined || this.#isClosed) return;
    await this.use(oldest, async (shared) => {
      const open = this.#open.get(oldest);
      if (open !== undefined) await this.#save(shared, open);
    }).catch((error: unknown) =>
      this.#host.warn?.(`The document ${oldest} could not be saved: ${String(error)}`),
    );
  }

  /** Closes a document after a failed write. Pages join again, and send the changes that were not stored. */
  #closeFailed(shared: SharedDocument, error: unknown): void {
    // The state of the disk is unknown until the process restarts and reads it.
    if (error instanceof JournalFailedError) this.#host.fail(error);
    if (!this.#open.delete(shared.name)) return;
    this.#host.warn?.(`The document ${shared.name} could not be stored: ${String(error)}`);
    this.#peers.remove(shared);
    shared.close(false, "not-stored", "The server could not store the document.");
  }

  /** Closes a document later, if it is not in use then. */
  #scheduleUnload(name: string, open: Open): void {
    if (open.cancelIdle !== undefined || this.#isClosed) return;
    const { clock } = this.#host;
    open.cancelIdle = clock.wake(clock.now() + this.#settings.idleMs, () => {
      open.cancelIdle = undefined;
      void this.#unload(name, open);
    });
  }

  /** Discards a document's history if it is long enough. No page has the document open, so no undo is lost. */
  async #discardHistory(shared: SharedDocument, open: Open): Promise<SharedDocument> {
    const { name, content, source } = shared;
    if (!("root" in content) || source.pendingBytes > 0) return shared;
    const changes = [...content.version().seen.values()].reduce((sum, count) => sum + count, 0);
    const before = (await this.#store.historyLengths(name)).at(-1) ?? 0;
    if (changes - before < this.#settings.forgetAfter) return shared;
    const forgotten = content.forgetForAll();
    if (forgotten === undefined) return shared;
    await this.#store.saveHistory(name, changes, forgotten);
    await this.#save(shared, open);
    return shared;
  }

  /** Returns a document's discarded history, for a page that was offline. */
  discardedHistory(name: string): Promise<readonly Uint8Array[]> {
    return this.#store.history(name);
  }

  async #unload(name: string, open: Open): Promise<void> {
    const shared = await open.shared.catch(() => undefined);
    if (shared === undefined || this.#open.get(name) !== open || this.#isClosed) return;
    const isNeeded = (): boolean =>
      open.holders > 0 || shared.members > 0 || this.#peers.isOpenElsewhere(shared);
    if (isNeeded()) return this.#scheduleUnload(name, open);
    if (this.#store.unsavedBytes(name) > 0) await this.#save(shared, open).catch(() => undefined);
    await open.saving;
    if (this.#open.get(name) !== open) return;
    // A page may have opened the document during the save.
    if (isNeeded()) return this.#scheduleUnload(name, open);
    if (this.#settings.forgetAfter > 0) {
      // Pages that open the document now wait until its history has been discarded.
      open.shared = this.#discardHistory(shared, open);
      await open.shared.catch((error: unknown) => this.#closeFailed(shared, error));
      if (this.#open.get(name) !== open) return;
      if (isNeeded()) return this.#scheduleUnload(name, open);
    }
    this.#open.delete(name);
    this.#peers.remove(shared);
    shared.close(false, "closed", "The document was closed.");
  }
}

/** Returns a function that lists the other servers; undefined if there will never be any. */
function otherServers(id: string, peers: Settings["peers"]): (() => readonly string[]) | undefined {
  const others = (servers: readonly string[]): string[] => servers.filter((server) => server !== id);
  if (typeof peers === "function") return () => others(peers());
  const fixed = others(peers);
  return fixed.length === 0 ? undefined : () => fixed;
}

function versionDigest({ source }: SharedDocument): string {
  return createHash("sha256").update(source.version()).digest().toString("base64", 0, 15);
}

function createContent(kind: "text" | Schema, whole: Uint8Array | undefined, replica: string): Content {
  if (kind === "text") return whole === undefined ? createText({ replica }) : decodeText(whole, { replica });
  return whole === undefined ? createDocument(kind, { replica }) : decodeDocument(kind, whole, { replica });
}
