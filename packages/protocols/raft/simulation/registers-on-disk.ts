import { type Command, type History, Registers } from "@coterie/log-engine/contract";
import type {
  FileTransfer,
  LogPosition,
  OnDiskStateMachine,
  ReplicaChanges,
  ReplicaRecords,
} from "@coterie/state-machine";
import { type Disk, type Journal, openJournal } from "@coterie/storage";

/** The changes of one `store`, or the whole state with `whole`. */
interface Written {
  readonly whole?: boolean;
  readonly values: readonly (readonly [key: string, value: number])[];
  readonly history: History;
  readonly records: readonly (readonly [key: string, base64: string | null])[];
}

/** Small, so that every world rewrites the whole state many times. */
const segmentBytes = 65_536;
const rewriteBytes = 40_000;
/** After this many calls of `store`, the changes are written and synced, and the replica waits for that. */
const storesHeld = 24;

/**
 * Registers with a journal of their own. Each `store` adds a record with its changes. Records are written late and in the
 * background, so a crash loses the last ones unless `sync` has waited for them.
 */
export class RegistersOnDisk
  extends Registers
  implements OnDiskStateMachine<Command, boolean, string, number | null>
{
  readonly isOnDisk = true;
  fileTransfer?: FileTransfer;
  readonly #disk: Disk;
  readonly #folder: string;
  #journal: Journal | null = null;
  readonly #records: Map<string, Uint8Array> = new Map();
  #changed: Map<string, number> = new Map();
  /** Stored changes that are not written yet. */
  #held: Written[] = [];
  #isStoring = false;
  /** The position of the last record with the whole state. */
  #wholeAt = 0;
  /** Resolves once all writes so far are complete. Rejects if one of them has failed. */
  #written: Promise<unknown> = Promise.resolve();
  #failed: Error | undefined;

  constructor(disk: Disk, folder: string) {
    super();
    this.#disk = disk;
    this.#folder = folder;
  }

  async open(): Promise<ReplicaRecords> {
    this.#journal = await openJournal(this.#disk, {
      folder: this.#folder,
      segmentBytes,
      recordBytesMax: segmentBytes / 2,
      replay: (bytes) => this.#replay(JSON.parse(new TextDecoder().decode(bytes)) as Written),
    });
    this.#wholeAt = this.#journal.end;
    return new Map(this.#records);
  }

  #replay({ whole, values, history, records }: Written): void {
    if (whole) {
      this.values.clear();
      this.#records.clear();
    }
    for (const [key, value] of values) this.values.set(key, value);
    this.history = history;
    for (const [key, base64] of records) {
      if (base64 === null) this.#records.delete(key);
      else this.#records.set(key, Buffer.from(base64, "base64"));
    }
  }

  protected override set(key: string, value: number): void {
    super.set(key, value);
    this.#changed.set(key, value);
  }

  override apply(command: Command, at: LogPosition): boolean {
    if (this.#isStoring)
      throw new Error(`entry ${at.index} is applied while earlier changes are being stored`);
    return super.apply(command, at);
  }

  override snapshot(): Iterable<Uint8Array> {
    if (this.#changed.size > 0) throw new Error("a snapshot is taken before all changes are stored");
    return super.snapshot();
  }

  store(changes: ReplicaChanges): void | Promise<void> {
    if (this.#failed) throw this.#failed;
    for (const [key, value] of changes) {
      if (value === null) this.#records.delete(key);
      else this.#records.set(key, value);
    }
    const values = [...this.#changed];
    this.#changed = new Map();
    this.#held.push({ values, history: this.history, records: encoded(changes) });
    return this.#held.length >= storesHeld ? this.#storeHeld() : undefined;
  }

  async #storeHeld(): Promise<void> {
    this.#isStoring = true;
    await this.sync();
    this.#isStoring = false;
  }

  #flush(): void {
    for (const written of this.#held.splice(0)) this.#behind(this.#append(written));
    if (this.#journal!.end - this.#wholeAt > rewriteBytes) this.#rewrite();
  }

  /** Rewrites everything as one record, so that the records before it can be deleted. */
  #rewrite(): void {
    this.#wholeAt = this.#journal!.end;
    const records = encoded(this.#records);
    const written = this.#append({ whole: true, values: [...this.values], history: this.history, records });
    this.#behind(written.then((position) => this.#journal!.trim(position)));
  }

  #append(written: Written): Promise<number> {
    return this.#journal!.append([new TextEncoder().encode(JSON.stringify(written))]);
  }

  /** Runs without a waiting caller. */
  #behind(done: Promise<unknown>): void {
    this.#written = Promise.all([this.#written, done]);
    this.#written.catch((error: Error) => {
      this.#failed ??= error;
    });
  }

  async sync(): Promise<void> {
    this.#flush();
    await this.#written;
  }

  override async restore(
    chunks: AsyncIterable<Uint8Array>,
    records: ReplicaRecords = new Map(),
  ): Promise<void> {
    await super.restore(chunks);
    this.#changed = new Map();
    this.#held = [];
    this.#records.clear();
    for (const [key, value] of records) this.#records.set(key, value);
    this.#rewrite();
    await this.sync();
  }

  /** Makes a transfer whose "file" is one record with the whole state. */
  transfer(format: string): FileTransfer {
    return {
      format,
      copy: () => {
        const state = Buffer.concat([...this.snapshot()]).toString();
        return once(JSON.stringify([state, encoded(this.#records)]));
      },
      install: async (chunks) => {
        const parts: Uint8Array[] = [];
        for await (const chunk of chunks) parts.push(chunk);
        const [state, stored] = JSON.parse(Buffer.concat(parts).toString()) as [string, Written["records"]];
        const records = new Map(stored.map(([key, base64]) => [key, Buffer.from(base64!, "base64")]));
        await this.restore(once(state), records);
        return records;
      },
    };
  }

  async close(): Promise<void> {
    await this.#journal?.[Symbol.asyncDispose]();
  }
}

async function* once(text: string): AsyncIterable<Uint8Array> {
  yield Buffer.from(text);
}

function encoded(changes: ReplicaChanges): Written["records"] {
  return [...changes].map(([key, value]) => [key, value && Buffer.from(value).toString("base64")]);
}
