import { type Disk, equalBytes } from "@coterie/ports";
import {
  type ByteCodec,
  json,
  type OnDiskStateMachine,
  type ReplicaChanges,
  type ReplicaRecords,
} from "@coterie/state-machine";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import { readBundle, writeBundle } from "../core/entries/bundle.ts";
import { hashBytes, leafHash } from "../core/merkle/hashes.ts";
import { tileWidth } from "../core/merkle/tiles.ts";
import { LedgerDamagedError, NoteFormatError } from "../errors.ts";
import type { MerkleLog } from "../node/merkle/merkle-log.ts";
import { openMerkleLog } from "../node/open-ledger.ts";
import { PublicFiles } from "../node/public-files.ts";
import { Publisher, type PublisherParts } from "../node/publisher.ts";
import { adoptKey } from "../node/signatures/key-change.ts";
import type { Writer } from "../node/writer.ts";
import { type Applied, appliedPath, decodeApplied, encodeApplied } from "./applied.ts";

const headerBytes = 8 + hashBytes;

type MachineParts = Omit<PublisherParts, "merkleLog" | "published">;

/** A command is a bundle of entries. Commands are validated, because members of a BFT log may send invalid data. */
const bundles: ByteCodec<Uint8Array> = {
  encode: (bundle) => bundle,
  decode(command) {
    if (readBundle(command).rest > 0)
      throw new NoteFormatError("Invalid command: a shared ledger accepts only bundles of entries.");
    return new Uint8Array(command);
  },
};

/**
 * The state machine of a member of a shared ledger. A command is a bundle of entries. Its result is the first entry's index.
 *
 * The Merkle log is published independently, so it can be ahead of the stored position. After a crash, the replicated log may
 * therefore apply some commands again. Their entries are counted but not added again.
 */
export class LedgerMachine implements OnDiskStateMachine<Uint8Array, number, null, number> {
  readonly isOnDisk = true;
  readonly commands: ByteCodec<Uint8Array> = bundles;
  readonly results: ByteCodec<number> = json<number>();
  readonly #disk: Disk;
  readonly #parts: MachineParts;
  readonly #writer: Writer;
  merkleLog!: MerkleLog;
  publisher!: Publisher;
  #file!: AtomicFile;
  /** Number of applied entries, including those before a restart. */
  #size = 0;
  #records: Map<string, Uint8Array> = new Map();
  /** The state at the last `store`. */
  #stored: Applied = { size: 0, records: new Map() };

  constructor(disk: Disk, parts: MachineParts) {
    this.#disk = disk;
    this.#parts = parts;
    this.#writer = parts.writer;
  }

  isEmpty(): boolean {
    return this.#size === 0;
  }

  async open(): Promise<ReplicaRecords> {
    const files = new PublicFiles(this.#disk);
    const { merkleLog, signed } = await openMerkleLog(files, this.#parts);
    this.merkleLog = merkleLog;
    this.#file = await openAtomicFile(this.#disk, appliedPath);
    if (this.#file.value) this.#stored = decodeApplied(this.#file.value);
    // The file tells an audit that this folder has no journal.
    else await this.#file.replace(encodeApplied(this.#stored));
    if (this.#stored.size > merkleLog.size)
      throw new LedgerDamagedError(
        `${this.#stored.size} entries were applied, but the public files have only ${merkleLog.size}. Restore them.`,
      );
    const published = await adoptKey(files, signed, this.#parts);
    this.publisher = new Publisher({ ...this.#parts, merkleLog, published });
    this.#size = this.#stored.size;
    this.#records = new Map(this.#stored.records);
    return new Map(this.#records);
  }

  apply(bundle: Uint8Array): number {
    const first = this.#size;
    for (const entry of readBundle(bundle).entries) this.#add(entry);
    this.#writer.onDurable(bundle.length);
    return first;
  }

  #add(entry: Uint8Array): void {
    if (this.#size === this.merkleLog.size) this.merkleLog.add(entry, leafHash(entry));
    this.#size++;
  }

  query(): number {
    return this.#size;
  }

  /** The root hash, which members compare to detect differences. Undefined while this member applies earlier commands again. */
  digest(): string {
    if (this.#size < this.merkleLog.size) return undefined as unknown as string;
    return Buffer.from(this.merkleLog.tree.root()).toString("base64");
  }

  store(changes: ReplicaChanges): Promise<void> {
    for (const [key, value] of changes)
      if (value === null) this.#records.delete(key);
      else this.#records.set(key, value);
    this.#stored = { size: this.#size, records: new Map(this.#records) };
    return this.#writer.waitForRoom();
  }

  async sync(): Promise<void> {
    const stored = this.#stored;
    await this.publisher.forLog(() => this.publisher.publish());
    await this.#file.replace(encodeApplied(stored));
  }

  async *snapshot(): AsyncIterable<Uint8Array> {
    const size = this.#size;
    const header = new Uint8Array(headerBytes);
    new DataView(header.buffer).setBigUint64(0, BigInt(size));
    header.set(await this.merkleLog.tree.rootOf(size), 8);
    yield header;
    for (let first = 0; first < size; first += tileWidth) {
      const entries: Uint8Array[] = [];
      for (let index = first; index < Math.min(first + tileWidth, size); index++)
        entries.push(await this.merkleLog.read(index));
      yield writeBundle(entries);
    }
  }

  /** Adds the new entries of a snapshot. The root hash shows whether the existing entries match. */
  async restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    let rest: Uint8Array = new Uint8Array();
    let header: Uint8Array | undefined;
    this.#size = 0;
    for await (const chunk of chunks) {
      rest = rest.length === 0 ? Uint8Array.from(chunk) : Buffer.concat([rest, chunk]);
      if (header === undefined) {
        if (rest.length < headerBytes) continue;
        header = rest.subarray(0, headerBytes);
        rest = rest.subarray(headerBytes);
      }
      const { entries, rest: left } = readBundle(rest);
      for (const entry of entries) this.#add(entry);
      this.#writer.onDurable(rest.length - left);
      rest = rest.subarray(rest.length - left);
      await this.#writer.waitForRoom();
    }
    const size = header && Number(new DataView(header.buffer, header.byteOffset).getBigUint64(0));
    if (header === undefined || size !== this.#size || rest.length > 0)
      throw new LedgerDamagedError("The snapshot of the ledger from another member is incomplete.");
    if (!equalBytes(await this.merkleLog.tree.rootOf(size), header.subarray(8)))
      throw new LedgerDamagedError("This member's entries differ from those of the other members.");
    this.#records = new Map(records);
    this.#stored = { size, records: new Map(records) };
    await this.sync();
  }

  async close(): Promise<void> {
    // There is no publisher if the folder was rejected.
    await this.publisher?.close(false);
  }
}
