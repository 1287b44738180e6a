import { InvalidUpdateError } from "@coterie/crdt";
import type { Host } from "@coterie/node-kit";
import { type Chosen, syncResult, warnOfSetting } from "@coterie/options";
import { isDamage, JournalFailedError } from "@coterie/storage";
import { DocumentDeletedError, DocumentsFullError } from "../../errors.ts";
import type { ServeOptions } from "../../options.ts";
import { isCompanion, isTombstone, tombstoneOf } from "../names.ts";
import { Peers } from "../replication/peers.ts";
import { Repairs } from "../replication/repairs.ts";
import type { Catalog } from "../storage/catalog.ts";
import type { DocumentStore } from "../storage/document-store.ts";
import { JournalBound } from "../storage/journal-bound.ts";
import type { JournalLoss } from "../storage/journal-loss.ts";
import type { Summary } from "../storage/saved-documents.ts";
import { digestOfVersion, Saver, type SaverHooks } from "../storage/saver.ts";
import { Turns } from "../turns.ts";
import { ChangeReports, type ReportSettings } from "./change-reports.ts";
import { Deletion } from "./deletion.ts";
import { Loader } from "./loader.ts";
import { type DocumentHooks, SharedDocument } from "./shared-document.ts";
import { Vacancies } from "./vacancies.ts";

const CLOSING_SAVES_MS = 500;
/** Beyond this number of open documents that are not in use, the oldest are closed before `idleMs` is over. */
const IDLE_MAX = 1_000;
/** Without clients, a document is not synchronized. So the peers are asked again if their answer is older than this. */
const FETCHED_MS = 1_000;

type Settings = Pick<Chosen<ServeOptions>, "content" | "idleMs" | "openMax" | "peers" | "forgetAfter">;

interface Open {
  shared: Promise<SharedDocument>;
  /** Number of running calls of `use`. */
  holders: number;
  readonly saver: Saver;
  cancelIdle: (() => void) | undefined;
  /** Set by `use`. Resolves once the peers were asked for their changes. */
  fetched?: Promise<void> | undefined;
  fetchedMs: number;
  unloading?: Promise<void> | undefined;
}

/** The open documents. Each is closed when it has not been used for a while. */
export class Documents {
  readonly #host: Host;
  readonly #store: DocumentStore;
  readonly #settings: Settings;
  readonly #open = new Map<string, Open>();
  /** The open documents that are not in use, oldest first. */
  readonly #idle = new Set<string>();
  readonly #withClients = new Set<string>();
  readonly #vacancies: Vacancies;
  /** Limits how many documents the server's own work opens at a time, so that clients do not wait behind all of them. */
  readonly #ownOpenings = new Turns(16);
  readonly #peers: Peers;
  readonly #reports: ChangeReports | undefined;
  readonly deletion: Deletion;
  /** Lists the other servers; undefined if there will never be any. */
  readonly servers: (() => readonly string[]) | undefined;
  /** Asks the other servers for their changes to a document. Throws only if the sole copy of the document is damaged. */
  fetch: (name: string) => Promise<void> = async () => {};
  /** Tells a server that a document which it has announced was deleted. */
  tellDeleted: (server: string, name: string) => void = () => {};
  readonly loader: Loader;
  readonly repairs: Repairs;
  readonly #saverHooks: SaverHooks = {
    isDeleted: (name) => this.isDeleted(name),
    admit: (bytes) => this.#bound.admit(bytes),
    isReportDue: (name) => this.#reports?.isDue(name) === true,
    failed: (shared, error) => this.#closeFailed(shared, error),
  };
  readonly #bound: JournalBound;
  #isClosed = false;
  #isWritable = true;

  constructor(host: Host, store: DocumentStore, settings: Settings, reports?: ReportSettings) {
    this.#host = host;
    this.#store = store;
    this.#bound = new JournalBound({
      host,
      store,
      save: (name) => this.visit(name, (shared) => this.#open.get(name)!.saver.save(shared, false)),
      isClosed: () => this.#isClosed,
    });
    this.#settings = settings;
    this.servers = otherServers(host.id, settings.peers);
    this.repairs = new Repairs(host, store, (name) =>
      this.visit(name, (shared) => store.saved.damaged.has(name) && this.#open.get(name)!.saver.save(shared)),
    );
    this.loader = new Loader(host, store, settings.content, this.repairs);
    this.#vacancies = new Vacancies(host.clock);
    this.#peers = new Peers(host, this.servers, async (name, server) => {
      if (this.isDeleted(name)) this.tellDeleted(server, name);
      else await this.useOrFail(name, () => {});
    });
    this.deletion = new Deletion(host, this);
    this.deletion.resume();
    this.#reports =
      reports &&
      new ChangeReports(host, reports, (name, act) => this.visit(name, ({ content }) => act(content)));
    // The process may have ended before these changes were reported.
    for (const name of store.unsaved.names) this.#report(name, true);
  }

  get catalog(): Catalog {
    return this.#store.catalog;
  }

  get loss(): JournalLoss {
    return this.#store.loss;
  }

  get count(): number {
    return this.#open.size;
  }

  isDeleted(name: string): boolean {
    return !isTombstone(name) && this.catalog.has(tombstoneOf(name));
  }

  /** Refuses `use`, imports and the changes of handles from now on, like a server that has closed. */
  endWrites(): void {
    this.#isWritable = false;
  }

  get isWritable(): boolean {
    return this.#isWritable;
  }

  demandWritable(): void {
    if (this.#isClosed || !this.#isWritable) throw new DocumentsFullError();
  }

  /** Opens a document and passes it to `act`. The document stays open while `act` runs or clients use it. */
  use<T>(name: string, act: (shared: SharedDocument) => T | Promise<T>, isClient = false): Promise<T> {
    return this.#use(name, act, isClient, true);
  }

  /** Like `use`, but throws if the peers' changes cannot be stored, where `use` fetches them again and again. */
  useOrFail(name: string, act: (shared: SharedDocument) => void): Promise<void> {
    return this.#use(name, act, false, false);
  }

  async #use<T>(
    name: string,
    act: (shared: SharedDocument) => T | Promise<T>,
    isClient: boolean,
    retries: boolean,
  ): Promise<T> {
    if (this.loss.error) await this.repairs.whenComplete();
    const open = await this.#hold(name, isClient);
    try {
      await this.#fetchOnce(name, open, await open.shared);
      // The server may have stopped, or a write may have failed, while the peers were asked.
      this.demandWritable();
      const shared = await open.shared;
      if (shared.failure !== undefined && !retries) throw shared.failure;
      return await (this.#isCurrent(name, open) ? act(shared) : this.#use(name, act, isClient, retries));
    } finally {
      open.holders--;
      void this.#released(name, open);
    }
  }

  /** Like `use`, for work on many documents: asks no peers, and closes the document at once unless it is used otherwise. */
  async visit<T>(name: string, act: (shared: SharedDocument) => T | Promise<T>): Promise<T> {
    const open = await this.#hold(name, false);
    try {
      const shared = await open.shared;
      return await (this.#isCurrent(name, open) ? act(shared) : this.visit(name, act));
    } finally {
      open.holders--;
      if (open.fetched === undefined && open.holders === 0) await this.#unload(name, open);
      else void this.#released(name, open);
    }
  }

  #isCurrent(name: string, open: Open): boolean {
    return this.#open.get(name) === open && !this.isDeleted(name);
  }

  #fetchOnce(name: string, open: Open, shared: SharedDocument): Promise<void> {
    const { clock } = this.#host;
    const isLive = shared.members > 0 || this.#peers.isOpenElsewhere(shared);
    if (open.fetched === undefined || (!isLive && open.fetchedMs + FETCHED_MS < clock.now())) {
      open.fetchedMs = Number.POSITIVE_INFINITY;
      open.fetched = this.fetch(name).then(() => {
        open.fetchedMs = clock.now();
      });
      open.fetched.catch(() => {
        open.fetched = undefined;
      });
    }
    return open.fetched;
  }

  #hold(name: string, isClient: boolean): Promise<Open> {
    // Companions are opened while their document is held. If they had to wait, they could wait for each other.
    if (isClient || isCompanion(name) || this.#open.has(name)) return this.#holdWhenFree(name, isClient);
    return this.#ownOpenings.run(async () => {
      const open = await this.#holdWhenFree(name, false);
      await open.shared.catch(() => {});
      return open;
    });
  }

  async #holdWhenFree(name: string, isClient: boolean): Promise<Open> {
    const { openMax } = this.#settings;
    for (;;) {
      if (this.#isClosed) throw new DocumentsFullError();
      if (this.isDeleted(name)) throw new DocumentDeletedError(name);
      if (this.#open.has(name) || this.#open.size < openMax || isCompanion(name)) break;
      // Documents with clients stay open, so waiting for them is of no use.
      const isFree = this.#withClients.size < openMax && this.#vacancies.wait(isClient);
      this.#closeIdle();
      if (!(await isFree) && !this.#isClosed) throw new DocumentsFullError(openMax);
    }
    const open = this.#open.get(name) ?? this.#openDocument(name);
    open.holders++;
    this.#idle.delete(name);
    open.cancelIdle?.();
    open.cancelIdle = undefined;
    return open;
  }

  /** Called when a caller or the last client has left a document. */
  async #released(name: string, open: Open): Promise<void> {
    const shared = await open.shared.catch(() => undefined);
    if (shared === undefined || this.#open.get(name) !== open || open.holders > 0 || shared.members > 0)
      return;
    this.#scheduleUnload(name, open);
    if (!this.#peers.isOpenElsewhere(shared)) this.#idle.add(name);
    this.#closeIdle();
  }

  /** Closes the oldest unused document if a caller waits for its place, or if there are too many. */
  #closeIdle(): void {
    const [name] = this.#idle;
    if (name === undefined || (this.#vacancies.waiting === 0 && this.#idle.size <= IDLE_MAX)) return;
    this.#idle.delete(name);
    void this.#unload(name, this.#open.get(name)!);
  }

  /** Removes a document from the open ones. */
  #drop(name: string): boolean {
    this.#open.get(name)?.cancelIdle?.();
    this.#idle.delete(name);
    this.#withClients.delete(name);
    if (!this.#open.delete(name)) return false;
    this.#vacancies.freed();
    return true;
  }

  /** Closes a deleted document for all clients, and removes its files. */
  async discard(name: string): Promise<void> {
    const open = this.#open.get(name);
    const shared = await open?.shared.catch(() => undefined);
    if (shared !== undefined && this.#drop(name)) {
      this.#peers.remove(shared);
      shared.close(true, "deleted", new DocumentDeletedError(name).message);
    }
    await open?.saver.saving;
    await this.#store.remove(name);
  }

  #report(name: string, isLocal: boolean, user?: string): void {
    if (!isCompanion(name)) this.#reports?.changed(name, isLocal, user);
  }

  /** Applies an update from another server or from a backup. Resolves once it is on disk. Throws if it cannot be applied yet. */
  async merge(name: string, update: Uint8Array, isImport = false): Promise<void> {
    if (isImport) this.demandWritable();
    if (isImport) this.repairs.imports.set(name, update);
    try {
      await this.visit(name, async (shared) => {
        const { applied, held } = this.#peers.merge(shared, update);
        if (held > 0) throw new InvalidUpdateError(`it depends on changes that ${name} lacks`);
        if (applied > 0 && isImport) this.#report(name, true);
        await shared.whenStored();
        if (isTombstone(name)) await this.deletion.received(shared.content);
      });
    } finally {
      if (isImport) this.repairs.imports.delete(name);
    }
  }

  /** Throws `SnapshotCorruptError` if opening the document would have to repair it first. */
  async demandIntact(name: string): Promise<void> {
    await this.#store.read(name);
  }

  /** A damaged file counts as empty, so that it does not make lists fail. */
  #summary(name: string): Promise<Summary> {
    return this.#store.summary(name).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
      return { bytes: 0 };
    });
  }

  /** Returns a text that is equal on servers that have stored the same changes to a document. */
  async digestOf(name: string): Promise<string> {
    const { digest } = await this.#summary(name);
    if (digest !== undefined && !this.#open.has(name) && !this.#store.unsaved.has(name)) return digest;
    return this.visit(name, async (shared) => {
      const current = digestOfVersion(shared.source.version());
      await shared.whenStored();
      return current;
    });
  }

  async describe(name: string): Promise<{ name: string; bytes: number; clients: number }> {
    const { bytes } = await this.#summary(name);
    const shared = await this.#open.get(name)?.shared.catch(() => undefined);
    return { name, bytes: bytes + this.#store.unsaved.bytes(name), clients: shared?.clients ?? 0 };
  }

  /** Logs a warning for the server's operator. */
  warn(document: string, error: unknown): void {
    this.#host.warn(`The document ${document} cannot be opened: ${String(error)}`);
  }

  /** Closes all documents. It saves them for a short time; the changes of the others stay in the journal. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#peers.close();
    this.#reports?.close();
    this.#vacancies.close();
    this.deletion.close();
    this.repairs.close();
    const { clock } = this.#host;
    const saveUntil = clock.now() + CLOSING_SAVES_MS;
    for (const [name, open] of [...this.#open]) {
      open.cancelIdle?.();
      const shared = await open.shared.catch(() => undefined);
      if (shared === undefined) continue;
      shared.close(false, "stopping", "The server stops.");
      await shared.whenStored()?.catch(() => {});
      const isDamaged = this.#store.saved.damaged.has(name);
      if (isDamaged || (this.#store.unsaved.has(name) && clock.now() < saveUntil))
        await open.saver.save(shared).catch(() => undefined);
      await open.saver.saving;
    }
    this.#open.clear();
    await this.#store[Symbol.asyncDispose]();
  }

  #openDocument(name: string): Open {
    const saver = new Saver(this.#store, this.#saverHooks);
    const open: Open = {
      shared: this.#load(name, saver),
      saver,
      holders: 0,
      cancelIdle: undefined,
      fetchedMs: 0,
    };
    this.#open.set(name, open);
    open.shared.catch(() => this.#drop(name));
    return open;
  }

  async #load(name: string, saver: Saver): Promise<SharedDocument> {
    const { source, recorder } = await this.loader.load(name, () => {
      const open = this.#open.get(name);
      return open?.holders !== 0 || open.unloading !== undefined;
    });
    const hooks: DocumentHooks = {
      store: (update) => this.#append(shared, saver, update),
      changed: (update, user) => {
        this.#peers.changed(shared, update);
        this.#report(name, true, user);
      },
      changedLate: () =>
        this.#host.warn(
          `The document ${name} was changed after it was closed, so the change is not stored. Change it inside documents.use, or inside change of a handle.`,
        ),
      presenceChanged: (replica) => this.#peers.presenceChanged(shared, replica),
      membersChanged: () => {
        this.#peers.membersChanged(shared);
        const current = this.#open.get(name);
        if (shared.members > 0) this.#withClients.add(name);
        else if (this.#withClients.delete(name) && current !== undefined) void this.#released(name, current);
      },
    };
    const shared = new SharedDocument(name, source, hooks, recorder);
    this.#peers.add(shared);
    return shared;
  }

  async #append(shared: SharedDocument, saver: Saver, update: Uint8Array): Promise<void> {
    const { name } = shared;
    if (this.isDeleted(name)) throw new DocumentDeletedError(name);
    this.catalog.changed(name);
    this.#report(name, false);
    await saver.append(shared, update);
    await this.#bound.written();
  }

  /** Closes a document after a failed write. Clients join again, and send the changes that were not stored. */
  #closeFailed(shared: SharedDocument, error: unknown): void {
    // The state of the disk is unknown until the process restarts and reads it.
    if (error instanceof JournalFailedError) this.#host.fail(error);
    this.loader.failures++;
    shared.failure = error;
    if (!this.#drop(shared.name)) return;
    this.#host.warn(`The document ${shared.name} could not be stored: ${String(error)}`);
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

  /** Returns a document's discarded history, for a client that was offline. */
  discardedHistory(name: string): Promise<readonly Uint8Array[]> {
    return this.#store.history(name);
  }

  #unload(name: string, open: Open): Promise<void> {
    open.unloading ??= this.#unloadIfUnused(name, open).finally(() => {
      open.unloading = undefined;
    });
    return open.unloading;
  }

  async #unloadIfUnused(name: string, open: Open): Promise<void> {
    const shared = await open.shared.catch(() => undefined);
    if (shared === undefined || this.#open.get(name) !== open || this.#isClosed) return;
    const isNeeded = (): boolean =>
      open.holders > 0 || shared.members > 0 || this.#peers.isOpenElsewhere(shared);
    // The last client calls `released` when it leaves.
    if (shared.members > 0) return;
    if (isNeeded()) return this.#scheduleUnload(name, open);
    if (this.#store.unsaved.has(name)) await open.saver.save(shared).catch(() => undefined);
    await open.saver.saving;
    if (this.#open.get(name) !== open) return;
    // A client may have opened the document during the save.
    if (isNeeded()) return this.#scheduleUnload(name, open);
    if (this.#settings.forgetAfter > 0 && !isCompanion(name)) {
      // Clients that open the document now wait until its history has been discarded.
      open.shared = open.saver.discardHistory(shared, this.#settings.forgetAfter).then(() => shared);
      await open.shared.catch((error: unknown) => this.#closeFailed(shared, error));
      if (this.#open.get(name) !== open) return;
      if (isNeeded()) return this.#scheduleUnload(name, open);
    }
    this.#drop(name);
    this.#peers.remove(shared);
    shared.close(false, "closed", "The document was closed.");
  }
}

/** Returns a function that lists the other servers; undefined if there will never be any. */
export function otherServers(id: string, peers: Settings["peers"]): (() => readonly string[]) | undefined {
  const others = (servers: readonly string[]): string[] => {
    // A list was checked with the options. A function's result is needed in timers, where an error would end the process.
    if (servers.some((server) => typeof server !== "string"))
      warnOfSetting(
        "The option peers must give the ids of nodes, as in members.alive().map(({ id }) => id).",
      );
    return servers.filter((server) => server !== id);
  };
  if (typeof peers === "function") return () => others(syncResult("peers", peers()));
  const fixed = others(peers);
  return fixed.length === 0 ? undefined : () => fixed;
}
