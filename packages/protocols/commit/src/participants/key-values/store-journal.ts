import { type Host, journalExtent } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import type { Cancel } from "@coterie/ports";
import { JournalFailedError, openRecordJournal, type RecordJournal } from "@coterie/storage";
import { type Site, siteKey, siteOf, type TransactionId } from "../../core/transaction-id.ts";
import { type Change, type Prepared, StoreRecord } from "../../gen/key-values.ts";
import { scrubJournal } from "../../journal-scrub.ts";

export interface PreparedChanges {
  readonly changes: ReadonlyMap<string, string | undefined>;
  readonly reads: readonly string[];
  readonly participants: readonly Site[];
}

/** The durable state of a store. The store changes this state, and a compacted journal contains only this state. */
export interface StoreState {
  readonly data: Map<string, string>;
  readonly prepared: Map<TransactionId, PreparedChanges>;
}

/** The journal is compacted when it has this many times the number of needed records, plus `garbageMin`. */
const garbageFactor = 4;
const garbageMin = 1_024;
const garbageBytesMin = 32 * 2 ** 20;
/** Number of keys in each record of a compacted journal. */
const chunk = 64;
/** A record of a compacted journal has fewer keys if they would exceed this length, because it must fit into a segment. */
const chunkLength = 2 ** 19;
/** Each UTF-16 code unit takes up to three bytes in UTF-8. Doubled as a safety margin. */
const bytesPerCharacterMax = 6;

/** Stores each prepared transaction before the store votes, and its outcome afterwards. */
export class StoreJournal implements AsyncDisposable {
  readonly state: StoreState = { data: new Map(), prepared: new Map() };
  readonly #host: Host;
  #journal!: RecordJournal<StoreRecord>;
  /** The position at which the journal is compacted, however few its records are. */
  #compactAt: number | undefined;
  #records = 0;
  #endScrub: Cancel | undefined;

  private constructor(host: Host) {
    this.#host = host;
  }

  static async open(host: Host, name: string, transactionBytesMax: number): Promise<StoreJournal> {
    const store = new StoreJournal(host);
    store.#journal = await openRecordJournal(host.disk, {
      folder: `commit/stores/${name}`,
      identity: `commit/stores/${name}`,
      codec: StoreRecord,
      recordBytesMax: bytesPerCharacterMax * transactionBytesMax + 65_536,
      pendingBytesMax: 2 ** 31 - 1,
      extent: journalExtent(host),
      replay: (record) => {
        store.#records++;
        replay(store.state, record);
      },
      onFailure: (error) => host.fail(error),
      writer: new FastWriter(),
    });
    store.#endScrub = scrubJournal(host, store.#journal, () => store.#snapshot());
    return store;
  }

  prepare(id: TransactionId, transaction: PreparedChanges): Promise<void> {
    return this.#write({ $case: "prepared", value: recordOf(id, transaction) });
  }

  commit(id: TransactionId): Promise<void> {
    return this.#write({ $case: "committed", value: id });
  }

  /** The write is not awaited: if the record is lost, the participant asks for the outcome again. */
  abort(id: TransactionId): void {
    this.#write({ $case: "aborted", value: id }).catch(() => {});
  }

  change(changes: ReadonlyMap<string, string | undefined>): Promise<void> {
    return this.#write({ $case: "changes", value: { changes: changeRecords(changes) } });
  }

  async #write(kind: NonNullable<StoreRecord["kind"]>): Promise<void> {
    this.#records++;
    const { data, prepared } = this.state;
    const written = this.#append([{ kind }]);
    const needed = data.size / chunk + prepared.size;
    const { journal } = this.#journal;
    if (
      this.#records > garbageMin + garbageFactor * needed ||
      journal.end > (this.#compactAt ?? journal.start + garbageBytesMin)
    ) {
      this.#compactAt = Number.POSITIVE_INFINITY;
      const snapshot = [...this.#snapshot()];
      // Large values take more records, which are no garbage.
      this.#records = needed;
      this.#append(snapshot).then(
        (position) => {
          this.#compactAt = journal.end + garbageBytesMin + garbageFactor * (journal.end - position);
          this.#journal.trim(position);
        },
        // The disk is full. The old journal stays in use.
        () => {},
      );
    }
    await written;
  }

  async #append(records: readonly StoreRecord[]): Promise<number> {
    try {
      return await this.#journal.append(records);
    } catch (error) {
      if (error instanceof JournalFailedError) this.#host.fail(error);
      throw error;
    }
  }

  *#snapshot(): Iterable<StoreRecord> {
    const { data, prepared } = this.state;
    let changes: Change[] = [];
    let length = 0;
    for (const [key, value] of data) {
      length += key.length + value.length;
      if (changes.length === chunk || (changes.length > 0 && length > chunkLength)) {
        yield { kind: { $case: "changes", value: { changes } } };
        changes = [];
        length = key.length + value.length;
      }
      changes.push({ key, value });
    }
    yield { kind: { $case: "changes", value: { changes } } };
    for (const [id, transaction] of prepared)
      yield { kind: { $case: "prepared", value: recordOf(id, transaction) } };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#endScrub?.();
    return Promise.resolve(this.#journal[Symbol.asyncDispose]());
  }
}

export function applyChanges(
  data: Map<string, string>,
  changes: Iterable<readonly [string, string | undefined]>,
): void {
  for (const [key, value] of changes)
    if (value === undefined) data.delete(key);
    else data.set(key, value);
}

function replay({ data, prepared }: StoreState, { kind }: StoreRecord): void {
  if (kind?.$case === "changes")
    applyChanges(
      data,
      kind.value.changes.map(({ key, value }) => [key, value]),
    );
  else if (kind?.$case === "prepared") {
    const { transaction, changes, reads, participants } = kind.value;
    const map = new Map(changes.map(({ key, value }): [string, string | undefined] => [key, value]));
    prepared.set(transaction, { changes: map, reads, participants: participants.map(siteOf) });
  } else if (kind?.$case === "committed") {
    applyChanges(data, prepared.get(kind.value)?.changes ?? []);
    prepared.delete(kind.value);
  } else if (kind?.$case === "aborted") prepared.delete(kind.value);
}

function changeRecords(changes: ReadonlyMap<string, string | undefined>): Change[] {
  return [...changes].map(([key, value]) => ({ key, value }));
}

function recordOf(transaction: TransactionId, { changes, reads, participants }: PreparedChanges): Prepared {
  return {
    transaction,
    changes: changeRecords(changes),
    reads: [...reads],
    participants: participants.map(siteKey),
  };
}
