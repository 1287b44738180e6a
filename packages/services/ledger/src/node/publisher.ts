import type { Cancel, Clock } from "@coterie/ports";
import { completedFolders, partialPaths, tilePath, tileWidth } from "../core/merkle/tiles.ts";
import { checkpointText, type SignedCheckpoint } from "../core/signatures/checkpoint.ts";
import { signNote } from "../core/signatures/note.ts";
import { LedgerForkedError, LedgerStoppedError, WitnessError } from "../errors.ts";
import type { LedgerSettings } from "../options.ts";
import type { MerkleLog } from "./merkle/merkle-log.ts";
import { type PublicFile, parentOf } from "./public-files.ts";
import type { LogKeys } from "./signatures/log-keys.ts";
import { WitnessClients } from "./witnesses/witness-clients.ts";
import type { Writer } from "./writer.ts";

export interface PublisherParts extends LogKeys {
  readonly clock: Clock;
  readonly settings: LedgerSettings;
  readonly merkleLog: MerkleLog;
  readonly writer: Writer;
  readonly published: SignedCheckpoint;
}

/** Publishing starts at once when this much data is unpublished. This limits how much data the next start must read. */
const unpublishedBytesSoon = 2 ** 22;
/** Appends wait while more data than this is unpublished. */
const unpublishedBytesMax = 2 ** 26;
const closingCatchUpMs = 1_000;

/**
 * Signs checkpoints and writes the public files: first tiles and entries, then the checkpoint that refers to them. Only then
 * are the entries removed from the journal.
 */
export class Publisher {
  readonly #parts: PublisherParts;
  /** Called once if writing the files has failed, or if a witness has signed a state that the ledger does not contain. */
  onFailure: (error: Error) => void = () => {};
  readonly #witnesses: WitnessClients;
  #signed: SignedCheckpoint | undefined;
  #published: SignedCheckpoint;
  /** The sizes of the checkpoints that were signed since the last publication. */
  #signedSizes: number[] = [];
  /** The last checkpoint that all witnesses have signed, and the witness errors for the latest checkpoint. */
  #cosigned: SignedCheckpoint | undefined;
  #missing: readonly Error[] = [];
  /** Set if a witness was ahead of the last publication. Resolves when this member has the entries that the witness signed. */
  #catchingUp: Promise<void> | undefined;
  #fork: LedgerForkedError | undefined;
  /** How many calls of the replicated log wait for a publication. */
  #logWaiters = 0;
  /** Whether a closing member has waited long enough for its group. */
  #hasGivenUp = false;
  /** Ends the wait for the group if one of the two fields above says so. */
  #reviewWait: () => void = () => {};
  /** The folders with the partial tiles of the last checkpoint, and the folders of tiles that it has completed. */
  #partial: readonly string[];
  #outdated: readonly string[];
  #unpublishedBytes = 0;
  #growth: PromiseWithResolvers<void> = Promise.withResolvers();
  #running: Promise<void> | undefined;
  #cancel: Cancel | undefined;
  #closed = false;

  constructor(parts: PublisherParts) {
    this.#parts = parts;
    this.#published = parts.published;
    const isShared = parts.writer.catchUp !== undefined;
    this.#witnesses = new WitnessClients(parts.clock, parts.merkleLog.tree, parts.settings, isShared);
    this.#partial = partialPaths(parts.published.size).map(parentOf);
    this.#outdated = completedFolders(parts.published.size);
    parts.writer.onDurable = (bytes) => this.#onDurable(bytes);
    parts.writer.waitForRoom = () => this.#waitForRoom();
    if (parts.writer.durable > parts.published.size) this.#schedule();
  }

  /** Number of published entries. */
  get size(): number {
    return this.#published.size;
  }

  /** Returns the latest state that can be signed. It includes only durable entries, which survive any crash. */
  latest(): SignedCheckpoint {
    return this.#parts.settings.sync ? this.#sign() : this.#published;
  }

  #sign(): SignedCheckpoint {
    const { merkleLog, writer, settings, signer, previousSigners = [] } = this.#parts;
    const size = writer.durable;
    if (this.#signed?.size !== size) {
      const text = checkpointText({ origin: settings.name, size, root: merkleLog.tree.root(size) });
      this.#signed = { size, note: signNote(text, signer, ...previousSigners) };
      this.#signedSizes.push(size);
    }
    return this.#signed;
  }

  /** Returns a checkpoint that includes an entry and has the signatures of all witnesses. */
  async covering(index: number, abandoned: AbortSignal): Promise<SignedCheckpoint> {
    if (this.#parts.settings.witnesses.length === 0) {
      while (this.latest().size <= index) await this.#start();
      return this.latest();
    }
    while (this.#cosigned === undefined || this.#cosigned.size <= index) {
      abandoned.throwIfAborted();
      // A running publication may have started before the entry was added.
      const { size } = this.#published;
      await this.#start();
      if (size > index && this.#missing.length > 0) throw this.#missing[0]!;
      if (this.#catchingUp === undefined) continue;
      await this.#catchingUp.finally(() => {
        if (this.#closed && this.#fork === undefined) throw new LedgerStoppedError();
      });
    }
    return this.#cosigned;
  }

  /**
   * Waits until this member has the `seen` entries that a witness has signed. Only the group can tell whether the member is
   * behind or the entries are lost, so a member that cannot reach the group does not stop.
   */
  async #catchUp(seen: number): Promise<void> {
    const { writer } = this.#parts;
    try {
      if (writer.durable < seen) await writer.catchUp?.();
    } catch (cause) {
      if (writer.durable < seen)
        throw new WitnessError(
          `A witness has signed ${seen} entries of this log, but this member has ${writer.durable} and could not catch up with its group: ${(cause as Error)?.message}`,
          { cause },
        );
    }
    if (writer.durable >= seen) return;
    this.#fork ??= new LedgerForkedError(
      `A witness has signed ${seen} entries of this log, but its group has ${writer.durable}: entries were cut off, or old copies were restored.`,
    );
    this.onFailure(this.#fork);
    throw this.#fork;
  }

  /** The group may show that a checkpoint is a fork. But a log that waits for its publication cannot catch up. */
  #awaitGroup(catchingUp: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      catchingUp.then(resolve, reject);
      this.#reviewWait = () => {
        if (this.#logWaiters > 0) resolve();
        else if (this.#hasGivenUp)
          reject(new WitnessError("This member has closed before it could catch up with its group."));
      };
      this.#reviewWait();
    });
  }

  /** Resolves when new entries arrive. */
  get grown(): Promise<void> {
    return this.#growth.promise;
  }

  wakeFollowers(): void {
    this.#growth.resolve();
    this.#growth = Promise.withResolvers();
  }

  #onDurable(bytes: number): void {
    this.wakeFollowers();
    this.#unpublishedBytes += bytes;
    if (this.#unpublishedBytes >= unpublishedBytesSoon) this.#start().catch(() => {});
    else this.#schedule();
  }

  /** Limits the amount of unpublished data, which is kept in memory and must be read at the next start. */
  async #waitForRoom(): Promise<void> {
    while (this.#unpublishedBytes > unpublishedBytesMax && !this.#closed)
      await this.forLog(() => this.#start());
  }

  /** Runs a publication for which the replicated log waits. */
  async forLog(publish: () => Promise<unknown>): Promise<void> {
    this.#logWaiters++;
    this.#reviewWait();
    try {
      // A running publication may just have given up waiting for the group. The next one does not wait.
      await publish().catch((error) => (error instanceof WitnessError ? publish() : Promise.reject(error)));
    } finally {
      this.#logWaiters--;
    }
  }

  async publish(): Promise<string> {
    const size = this.#parts.writer.durable;
    while (this.#published.size < size) await this.#start();
    return this.#published.note;
  }

  #schedule(): void {
    const { clock, settings } = this.#parts;
    this.#cancel ??= clock.wake(clock.now() + settings.publishMs, () => {
      this.#start().catch(() => {});
    });
  }

  /**
   * Starts publishing, or waits for the publication in progress. A failure stops the ledger, because the content of its files
   * is then unknown. A full disk or an unreachable group does not stop the ledger: no checkpoint refers to the incomplete
   * files, so they are rewritten.
   */
  #start(): Promise<void> {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#running ??= this.#write()
      .then(() => {
        // Entries may have arrived meanwhile, and their timer may have ended during this publication.
        if (!this.#closed && this.#parts.writer.durable > this.#published.size) this.#schedule();
      })
      .catch((error: Error & { code?: unknown }) => {
        if (error.code !== "DISK_FULL" && !(error instanceof WitnessError)) this.onFailure(error);
        else if (!this.#closed) this.#schedule();
        throw error;
      })
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }

  async #write(): Promise<void> {
    if (this.#fork) throw this.#fork;
    const { writer, merkleLog } = this.#parts;
    const { tree, entries, files } = merkleLog;
    const signed = this.#sign();
    const [hashes, bundles] = [tree.unwritten(signed.size), entries.unwritten(signed.size)];
    const [trimJournal, bytes] = [writer.prepareTrim(), this.#unpublishedBytes];
    const tiles = hashes.full.map(
      ({ level, index, tile }): PublicFile => ({ path: tilePath(level, index), bytes: () => tile.encode() }),
    );
    await files.write([
      ...tiles,
      ...bundles.full,
      ...hashes.partial,
      ...bundles.partial,
      ...this.#earlierPartials(signed.size),
    ]);
    const { lines, missing, ahead } = await this.#witnesses.sign(signed);
    this.#catchingUp = ahead === undefined ? undefined : this.#catchUp(ahead);
    if (this.#catchingUp) await this.#awaitGroup(this.#catchingUp);
    if (this.#fork) throw this.#fork;
    const note = signed.note + lines;
    await files.writeCheckpoint(note);
    this.#published = { size: signed.size, note };
    this.#signedSizes = this.#signedSizes.filter((size) => size > signed.size);
    this.#missing = missing;
    if (missing.length === 0 && ahead === undefined) this.#cosigned = this.#published;
    this.#unpublishedBytes -= bytes;
    tree.written(hashes.full);
    entries.written(signed.size - (signed.size % tileWidth));
    await trimJournal();
    await this.#removeOutdated(signed.size);
  }

  /** Receipts have checkpoints between two publications. Returns their partial tiles, unless the tile is full at `size`. */
  #earlierPartials(size: number): PublicFile[] {
    const { tree, entries } = this.#parts.merkleLog;
    const folders = new Set(partialPaths(size).map(parentOf));
    const known = new Set([...partialPaths(this.#published.size), ...partialPaths(size)]);
    const isNeeded = (path: string): boolean => folders.has(parentOf(path)) && !known.has(path);
    const files: PublicFile[] = [];
    for (const earlier of this.#signedSizes) {
      if (!partialPaths(earlier).some(isNeeded)) continue;
      for (const file of [...tree.unwritten(earlier).partial, ...entries.unwritten(earlier).partial]) {
        if (isNeeded(file.path)) files.push(file);
        known.add(file.path);
      }
    }
    return files;
  }

  /** Removes the partial versions of full tiles. Keeps those of the previous checkpoint, because clients may still read them. */
  async #removeOutdated(size: number): Promise<void> {
    const partial = partialPaths(size).map(parentOf);
    await this.#parts.merkleLog.files.empty(this.#outdated);
    this.#outdated = this.#partial.filter((folder) => !partial.includes(folder));
    this.#partial = partial;
  }

  async close(failed: boolean): Promise<void> {
    const { clock } = this.#parts;
    // A member that is cut off from its group would wait for the whole `timeoutMs`.
    const cancel = clock.wake(clock.now() + closingCatchUpMs, () => {
      this.#hasGivenUp = true;
      this.#reviewWait();
    });
    if (!failed) await this.publish().catch(() => {});
    this.#closed = true;
    this.#cancel?.();
    await this.#running?.catch(() => {});
    cancel();
  }
}
