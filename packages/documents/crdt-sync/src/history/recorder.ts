import { createHash } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { decodeDocumentVersion, encodeVersion } from "@coterie/crdt";
import {
  decodeLike,
  encodeWithoutHistory,
  eraseHistory,
  hasHistoryGap,
  operationCounts,
} from "@coterie/crdt/history";
import type { Clock } from "@coterie/ports";
import type { Content } from "../content.ts";
import { type Entry, USERS_MAX } from "./archive.ts";
import { type Sender, Witness } from "./witness.ts";

/** The least time between two writes of claims. After a crash, the changes of this last period may have no author. */
const CLAIMS_MS = 1_000;

/** A state that can become a version. */
export type Snapshot = Pick<Entry, "state" | "digest" | "timeMs" | "users">;

export interface RecorderParts {
  readonly clock: Clock;
  readonly everyMs: number;
  readonly removedBytesMax: number;
  /** Saves an automatic version in the background, unless a version has the same state. */
  saveVersion(snapshot: Snapshot): void;
  /** Stores the witness's claims. Never rejects. */
  storeClaims(): Promise<void>;
  /** Prepares for the loss of the document's operations. */
  keepAuthors(): Promise<void>;
  closed(): void;
}

/** Watches an open document: notes who changes it, and decides when an automatic version is due. */
export class Recorder {
  readonly witness: Witness;
  /** When this server's clients or program last changed the document; undefined if a version has that change. */
  changedMs: number | undefined;
  /** The number of restores since the document was opened. */
  restores = 0;
  readonly #current: () => Content;
  readonly #parts: RecorderParts;
  readonly #users = new Set<string>();
  /** The document as it was opened, until the first change. No version has it after a crash, or if history was off before. */
  #opened: Uint8Array | undefined;
  #cancelVersion: (() => void) | undefined;
  #cancelClaims: (() => void) | undefined;
  #isClosed = false;

  constructor(content: () => Content, opened: Uint8Array | undefined, parts: RecorderParts) {
    this.#current = content;
    this.#opened = opened;
    this.#parts = parts;
    this.witness = new Witness(content, () => parts.clock.wall());
  }

  get #content(): Content {
    return this.#current();
  }

  /** Called when the server's own program has changed the document. */
  ownChange(): void {
    this.witness.ownChange();
    this.#changed("");
  }

  /** Runs `apply`, which applies an update of a client or of another server, and returns the number of new operations. */
  observe(sender: Sender | undefined, apply: () => number): number {
    const applied = this.witness.observe(sender, apply);
    if (applied === 0) return applied;
    // The server that has received a change from a client saves the versions for it.
    if (sender === undefined) this.#opened = undefined;
    else this.#changed(sender.user);
    if (this.#cancelClaims === undefined) this.#storeClaims();
    return applied;
  }

  /** The current state, with the users who have changed it since the last automatic version or `markSaved`. */
  snapshot(): Snapshot {
    return snapshotOf(this.#content, this.#parts.clock.wall(), [...this.#users]);
  }

  /** Called when a version has a snapshot. The document may have changed in the meantime. */
  markSaved({ digest }: Snapshot): void {
    if (digest === digestOf(this.#content)) this.#reset();
  }

  /** Saves the current state as an automatic version. */
  saveNow(): void {
    const snapshot = this.snapshot();
    this.#parts.saveVersion({ ...snapshot, timeMs: this.changedMs ?? snapshot.timeMs });
    this.#reset();
  }

  /** Encodes the document for the disk. First erases the removed content if there is too much of it. */
  encode(): Uint8Array {
    const [content, max] = [this.#content, this.#parts.removedBytesMax];
    const bytes = content.encode({ history: true });
    const isTooLong = bytes.length > max && bytes.length - encodeWithoutHistory(content).length > max;
    if (!isTooLong && !hasHistoryGap(content)) return bytes;
    eraseHistory(content);
    return content.encode({ history: true });
  }

  /** The whole document with its history, if a client at this version is new and could not rebuild the history from an update. */
  wholeFor(version: Uint8Array): Uint8Array | undefined {
    const content = this.#content;
    if (!("root" in content)) return undefined;
    const { seen } = decodeDocumentVersion(version);
    const isNeeded = seen.size === 0 && hasHistoryGap(content, seen);
    return isNeeded ? content.encode({ history: true }) : undefined;
  }

  /** Called before `forgetAfter` discards the document's operations, which then stay on disk for good. */
  async beforeForgetting(): Promise<void> {
    await this.#parts.keepAuthors();
    eraseHistory(this.#content);
  }

  /** Without `savesVersion`, the next change saves the version, with a later time. */
  close(savesVersion = true): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelClaims?.();
    if (this.witness.unstored.size > 0) void this.#parts.storeClaims();
    if (savesVersion && this.changedMs !== undefined) this.saveNow();
    this.#reset();
    this.#parts.closed();
  }

  #changed(user: string): void {
    if (this.#isClosed) return;
    this.changedMs = this.#parts.clock.wall();
    if (user !== "" && this.#users.size < USERS_MAX) this.#users.add(user);
    this.#cancelVersion ??= this.#later(this.#parts.everyMs, () => this.saveNow());
    if (this.#opened === undefined) return;
    const opened = decodeLike(this.#content, this.#opened, { unsafeReplicaId: this.#content.replica });
    this.#opened = undefined;
    this.#parts.saveVersion(snapshotOf(opened, this.changedMs, []));
  }

  #storeClaims(): void {
    this.#cancelClaims = undefined;
    if (this.witness.unstored.size === 0) return;
    // The pause begins after the write, so that a slow disk does not make writes pile up.
    this.#cancelClaims = () => {};
    void this.#parts.storeClaims().then(() => {
      this.#cancelClaims = this.#later(CLAIMS_MS, () => this.#storeClaims());
    });
  }

  #reset(): void {
    this.#cancelVersion?.();
    this.#cancelVersion = undefined;
    this.changedMs = undefined;
    this.#opened = undefined;
    this.#users.clear();
  }

  #later(ms: number, run: () => void): (() => void) | undefined {
    const { clock } = this.#parts;
    return this.#isClosed ? undefined : clock.wake(clock.now() + ms, run);
  }
}

function snapshotOf(content: Content, timeMs: number, users: readonly string[]): Snapshot {
  return { state: deflateRawSync(encodeWithoutHistory(content)), digest: digestOf(content), timeMs, users };
}

/** Ignores the epoch, because discarding history changes nothing that a user can see. */
function digestOf(content: Content): string {
  return createHash("sha256")
    .update(encodeVersion(operationCounts(content)))
    .digest()
    .toString("base64", 0, 15);
}
