import { createHash } from "node:crypto";
import { type Document, type LeafSchema, type RecordSchema, type RegisterView, schema } from "@coterie/crdt";
import { creditsAfterForgetting } from "@coterie/crdt/history";
import type { Host } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { Content } from "../content.ts";
import { DocumentDeletedError } from "../errors.ts";
import type { HistoryOptions } from "../options.ts";
import { Companions } from "../server/companions.ts";
import type { Documents } from "../server/documents/documents.ts";
import { companionName } from "../server/names.ts";
import { Turns, TurnsByName } from "../server/turns.ts";
import { Archive, type ArchiveSchema, archiveSchema, type Entry } from "./archive.ts";
import { type Claim, usersFrom } from "./claims.ts";
import { Recorder, type Snapshot } from "./recorder.ts";
import { claimKey, type Witness } from "./witness.ts";

type ClaimsSchema = RecordSchema<LeafSchema<"lwwRegister", RegisterView<Claim>, Claim | undefined>>;
const claimsSchema: ClaimsSchema = schema.record(schema.lwwRegister<Claim>());

/** How long a stopping server takes snapshots for automatic versions, and how long it starts to write them and the claims. */
const SNAPSHOTS_MS = 500;
const WRITES_MS = 5_000;

/** Stores the versions and the authors of all documents, in two companions for each document. */
export class Keeper {
  readonly options: Chosen<HistoryOptions>;
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #versions: Companions<ArchiveSchema>;
  readonly #authors: Companions<ClaimsSchema>;
  readonly #recorders = new Set<Recorder>();
  /** Tasks never open the document itself, because closing it may wait for them. */
  readonly #tasks = new TurnsByName();
  readonly #background = new Turns(64);
  #writeUntil = Number.POSITIVE_INFINITY;
  #versionCount = 0;

  /** Returns undefined without options. The server then only stores the companions that peers and backups have. */
  static create(
    host: Host,
    documents: Documents,
    options: Chosen<HistoryOptions> | undefined,
  ): Keeper | undefined {
    const versions = new Companions(documents, "versions", archiveSchema);
    const authors = new Companions(documents, "authors", claimsSchema);
    return options && new Keeper(host, documents, options, versions, authors);
  }

  private constructor(
    host: Host,
    documents: Documents,
    options: Chosen<HistoryOptions>,
    versions: Companions<ArchiveSchema>,
    authors: Companions<ClaimsSchema>,
  ) {
    this.options = options;
    this.#host = host;
    this.#documents = documents;
    this.#versions = versions;
    this.#authors = authors;
    documents.loader.record = (name, content, opened) => this.#record(name, content, opened);
  }

  get nowMs(): number {
    return this.#host.clock.wall();
  }

  /** Passes the versions of all servers to `act`, after the earlier tasks. Resolves once its changes are on disk. */
  withArchive<T>(name: string, act: (archive: Archive) => T): Promise<T> {
    return this.#tasks.run(name, () => this.#openArchive(name, act));
  }

  /** Returns the new version; undefined if there is no room for it. */
  add(archive: Archive, version: Omit<Entry, "id" | "number">): Omit<Entry, "number"> | undefined {
    const { id: server, epoch } = this.#host;
    const { versionsMax, bytesMax } = this.options;
    const id = createHash("sha256")
      .update(JSON.stringify([server, epoch, this.#versionCount++, version.timeMs]))
      .digest("hex")
      .slice(0, 16);
    const added = { ...version, id };
    return archive.add(added, { versionsMax, bytesMax: 0.75 * bytesMax }) ? added : undefined;
  }

  /** The claims of all servers on a document's operations. */
  claims(name: string, witness: Witness): Promise<Claim[]> {
    const recent = [...witness.unstored];
    return this.#tasks.run(name, async () => {
      const stored = await this.#authors.use(name, (document) => document.value(), { askPeers: true });
      const all = new Map(Object.entries(stored));
      for (const [key, claim] of recent) if (claim.to > (all.get(key)?.to ?? 0)) all.set(key, claim);
      return [...all.values()].filter((claim) => claim !== undefined);
    });
  }

  /** Resolves once the document's background tasks so far have ended. */
  settled(name: string): Promise<void> {
    return this.#tasks.settled(name);
  }

  /** Stores what is still unsaved. Call it before the documents are closed. */
  async close(): Promise<void> {
    const { clock } = this.#host;
    const until = clock.now() + SNAPSHOTS_MS;
    this.#writeUntil = clock.now() + WRITES_MS;
    for (const recorder of this.#recorders) recorder.close(clock.now() < until);
    await this.#tasks.drained();
  }

  #record(name: string, content: () => Content, opened: Uint8Array | undefined): Recorder {
    const recorder: Recorder = new Recorder(content, opened, {
      clock: this.#host.clock,
      everyMs: this.options.everyMs,
      removedBytesMax: 0.25 * this.options.bytesMax,
      saveVersion: (snapshot) => void this.#saveAutomatic(name, snapshot).catch(this.#warner(name)),
      storeClaims: () => this.#storeClaims(name, recorder.witness).catch(this.#warner(name)),
      keepAuthors: () => this.#keepAuthors(name, content(), recorder.witness).catch(this.#warner(name)),
      closed: () => this.#recorders.delete(recorder),
    });
    this.#recorders.add(recorder);
    return recorder;
  }

  #saveAutomatic(name: string, snapshot: Snapshot): Promise<void> {
    const save = (archive: Archive): void => {
      if (archive.entries().some(({ digest }) => digest === snapshot.digest)) return;
      if (this.add(archive, snapshot) === undefined)
        throw new Error(
          "A version does not fit into versionsMax and bytesMax. Raise them, or remove named versions.",
        );
    };
    return this.#inBackground(name, () => this.#openArchive(name, save));
  }

  #openArchive<T>(name: string, act: (archive: Archive) => T): Promise<T> {
    return this.#versions.use(name, (document) => act(new Archive(document)), { askPeers: true });
  }

  #storeClaims(name: string, witness: Witness): Promise<void> {
    return this.#inBackground(name, async () => {
      const claims = new Map(witness.unstored);
      if (claims.size > 0) await this.#writeClaims(name, claims.values());
      witness.markStored(claims);
    });
  }

  /** The companion stays open for `idleMs`, so that each write is only an append to the journal while clients type. */
  #writeClaims(name: string, claims: Iterable<Claim>): Promise<void> {
    return this.#documents.use(companionName(name, "authors"), (shared) => {
      (shared.content as Document<ClaimsSchema>).transact((root) => {
        for (const claim of claims) root.at(claimKey(claim)).set(claim);
      });
      return shared.whenStored();
    });
  }

  async #keepAuthors(name: string, content: Content, witness: Witness): Promise<void> {
    const credits = creditsAfterForgetting(content, usersFrom(await this.claims(name, witness)));
    const claims = credits.map((credit) => ({ ...credit, isOwn: true, timeMs: 0 }));
    await this.#tasks.run(name, () => this.#writeClaims(name, claims));
  }

  /** Thousands of documents may close at once. Only a few of them write at a time, so that few files are open. */
  #inBackground(name: string, task: () => Promise<void>): Promise<void> {
    return this.#tasks.run(name, () =>
      this.#background.run(async () => (this.#host.clock.now() < this.#writeUntil ? task() : undefined)),
    );
  }

  #warner(name: string): (error: unknown) => void {
    return (error) => {
      if (!(error instanceof DocumentDeletedError))
        this.#host.warn(`The history of the document ${name} could not be stored: ${String(error)}`);
    };
  }
}
