import { within } from "@coterie/node-kit";
import type { Clock, Disk, Wait } from "@coterie/ports";
import { type Entry, entryBytes } from "../core/entries/entry.ts";
import type { Hash } from "../core/merkle/hashes.ts";
import type { ConsistencyProof } from "../core/merkle/proofs.ts";
import { receiptText } from "../core/receipt.ts";
import type { Signer } from "../core/signatures/keys.ts";
import { LedgerOptionError, LedgerStoppedError, LedgerTimeoutError } from "../errors.ts";
import type { MerkleLog } from "./merkle/merkle-log.ts";
import { type PersonalData, PersonalFiles } from "./personal-data.ts";
import type { Publisher } from "./publisher.ts";
import type { Writer } from "./writer.ts";

export interface Numbered {
  readonly index: number;
  readonly bytes: Uint8Array;
}

/** A tamper-evident, append-only log. */
export interface Ledger extends AsyncDisposable {
  /** The log's name, which is part of its receipts. */
  readonly name: string;
  /** The public key for verifying receipts. Send this key to others through a trusted channel. */
  readonly verifier: string;
  /** Number of durable entries. */
  readonly size: number;
  /** Personal data, which can be erased. Entries contain only their salted hashes. */
  readonly personal: PersonalData;
  /**
   * Adds an entry of at most 65,535 bytes. Resolves with its index once it is durable. Rejects with `LedgerOptionError`,
   * `LedgerBusyError` (nothing was added), `LedgerStoppedError`, or a disk error.
   */
  append(entry: Entry, wait?: Wait): Promise<number>;
  /** Adds consecutive entries. Resolves with the first index. A crash during the call may lose the last entries. */
  appendAll(entries: readonly Entry[], wait?: Wait): Promise<number>;
  /** Returns an entry's bytes, or `undefined` after the last entry. Rejects with `LedgerDamagedError` if they were changed. */
  read(index: number): Promise<Uint8Array | undefined>;
  /** Yields the entries from an index on, and then each new entry once it is durable. Ends when the ledger is closed. */
  follow(from?: number, wait?: Pick<Wait, "signal">): AsyncIterable<Numbered>;
  /**
   * Returns a text that proves that an entry is in this log. `verifyReceipt` verifies it with the log's verifier key. If the
   * ledger has witnesses, waits for their signatures.
   */
  receipt(index: number, wait?: Wait): Promise<string>;
  /** Returns the signed state of the log: its name, size and root hash. */
  checkpoint(): string;
  /** Returns a proof that the log with `to` entries extends the log with `from` entries. Default for `to`: the current size. */
  consistency(from: number, to?: number): Promise<ConsistencyProof>;
  /** Returns the root hash that the log had with `size` entries, to compare with an old checkpoint. */
  rootOf(size: number): Promise<Hash>;
  /** Writes the public files now instead of after `publishMs`. Resolves with their checkpoint. */
  publish(wait?: Wait): Promise<string>;
  /** Number of entries, published entries, and bytes waiting to be written. */
  metrics(): Readonly<Record<string, number>>;
}

export interface LedgerParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly signer: Signer;
  readonly merkleLog: MerkleLog;
  readonly writer: Writer;
  readonly publisher: Publisher;
  /** Called with the reason when the ledger stops after an error. */
  readonly fail?: ((cause: Error) => void) | undefined;
  /** In a shared ledger: whether there are other members, which may have personal data. */
  readonly hasPeers?: () => boolean;
  /** Released when the ledger is closed. */
  readonly lock?: AsyncDisposable | undefined;
}

/** Throws if the index is invalid. Quotes strings in the message, because an index from a URL would look like a number. */
function checkIndex(index: unknown): void {
  if (Number.isSafeInteger(index) && (index as number) >= 0) return;
  const shown = typeof index === "string" ? JSON.stringify(index) : String(index);
  throw new LedgerOptionError(`An index must be a non-negative integer, not ${shown}.`);
}

/** Callers may change what they get, and the ledger publishes the original later. A `Buffer` stays a `Buffer`. */
const copyOf = (bytes: Uint8Array): Uint8Array => Uint8Array.prototype.slice.call(bytes);

export class LedgerNode implements Ledger {
  readonly #parts: LedgerParts;
  readonly personal: PersonalData;
  #stopped: LedgerStoppedError | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: LedgerParts) {
    this.#parts = parts;
    this.personal = new PersonalFiles(parts.disk, parts.hasPeers);
    parts.publisher.onFailure = (cause) => this.#stop(cause);
    parts.writer.onFailure = (cause) => this.#stop(cause);
  }

  get name(): string {
    return this.#parts.signer.verifier.name;
  }

  get verifier(): string {
    return this.#parts.signer.verifier.text;
  }

  get size(): number {
    return this.#parts.writer.durable;
  }

  append(entry: Entry, wait?: Wait): Promise<number> {
    return this.appendAll([entry], wait);
  }

  async appendAll(entries: readonly Entry[], wait?: Wait): Promise<number> {
    this.#check();
    wait?.signal?.throwIfAborted();
    if (!Array.isArray(entries)) throw new LedgerOptionError("`appendAll` expects an array of entries.");
    const appended = this.#parts.writer.append(entries.map(entryBytes), wait);
    return this.#within(appended, wait, "The entry may still be added");
  }

  async read(index: number): Promise<Uint8Array | undefined> {
    this.#check();
    checkIndex(index);
    return index < this.size ? copyOf(await this.#parts.merkleLog.read(index)) : undefined;
  }

  async *follow(from: number = 0, wait?: Pick<Wait, "signal">): AsyncIterable<Numbered> {
    for (let index = from; ; index++) {
      while (this.#stopped === undefined && index >= this.size)
        await this.#within(this.#parts.publisher.grown, wait, "New entries may still arrive");
      wait?.signal?.throwIfAborted();
      if (this.#stopped) return;
      const bytes = await this.read(index);
      yield { index, bytes: bytes! };
    }
  }

  async receipt(index: number, wait?: Wait): Promise<string> {
    this.#check();
    checkIndex(index);
    if (index >= this.size)
      throw new LedgerOptionError(`There is no entry ${index}. The ledger has ${this.size} entries.`);
    const abandoning = new AbortController();
    const covering = this.#parts.publisher.covering(index, abandoning.signal);
    const { size, note } = await this.#within(covering, wait, "Not all witnesses have signed yet").catch(
      (error: unknown) => {
        abandoning.abort(error);
        throw error;
      },
    );
    return receiptText(await this.#parts.merkleLog.tree.inclusion(index, size), note);
  }

  checkpoint(): string {
    this.#check();
    return this.#parts.publisher.latest().note;
  }

  async consistency(from: number, to: number = this.size): Promise<ConsistencyProof> {
    this.#check();
    if (!([from, to].every(Number.isSafeInteger) && from >= 0 && from <= to && to <= this.size))
      throw new LedgerOptionError(
        `There is no consistency proof from ${from} to ${to} entries. The ledger has ${this.size} entries.`,
      );
    const proof = await this.#parts.merkleLog.tree.consistency(from, to);
    return { ...proof, hashes: proof.hashes.map(copyOf) };
  }

  async rootOf(size: number): Promise<Hash> {
    this.#check();
    if (!(Number.isSafeInteger(size) && size >= 0 && size <= this.size))
      throw new LedgerOptionError(`The ledger never had ${size} entries. It has ${this.size}.`);
    return copyOf(await this.#parts.merkleLog.tree.rootOf(size));
  }

  async publish(wait?: Wait): Promise<string> {
    this.#check();
    return this.#within(this.#parts.publisher.publish(), wait, "The files will still be written");
  }

  metrics(): Readonly<Record<string, number>> {
    const { size } = this;
    return { size, published: this.#parts.publisher.size, pendingBytes: this.#parts.writer.pendingBytes };
  }

  #within<T>(work: Promise<T>, wait: Wait | undefined, consequence: string): Promise<T> {
    const timedOut = (): Error =>
      new LedgerTimeoutError(`${consequence}: timed out after ${wait?.timeoutMs} ms.`, { mayCommit: true });
    return wait ? within(this.#parts.clock, work, wait, timedOut) : work;
  }

  #check(): void {
    if (this.#stopped) throw this.#stopped;
  }

  #stop(cause: Error): void {
    if (this.#stopped) return;
    this.#stopped = new LedgerStoppedError(`The ledger has stopped: ${cause.message}`, { cause });
    this.#parts.publisher.wakeFollowers();
    this.#parts.fail?.(cause);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const failed = this.#stopped !== undefined;
    this.#stopped ??= new LedgerStoppedError();
    this.#parts.publisher.wakeFollowers();
    try {
      await this.#parts.writer.settled();
      await this.#parts.publisher.close(failed);
    } finally {
      await this.#parts.writer.close();
      await this.#parts.lock?.[Symbol.asyncDispose]();
    }
  }
}
