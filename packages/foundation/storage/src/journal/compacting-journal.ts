import type { Disk } from "@coterie/ports";
import { JournalFullError } from "../errors.ts";
import type { Healing } from "./healing-journal.ts";
import { openRecordJournal, type RecordJournal, type RecordJournalOptions } from "./records.ts";

/** A journal is compacted when it has more than `garbageFactor` times as many records as the state, plus `garbageMin`. */
const garbageFactor = 4;
const garbageMin = 1_024;
/** The same rule holds for bytes, because a few records may be much larger than the others. */
const garbageBytesMin = 32 * 2 ** 20;

/** An iterator has no length, and would count as empty. */
const asArray = <Item>(items: readonly Item[]): readonly Item[] =>
  Array.isArray(items) ? items : [...items];

/** The current state, which contains all changes appended so far. */
export interface JournaledState<Record> {
  /** Approximate number of records in the state. */
  readonly size: number;
  /**
   * The whole state as records. Later changes may be appended between two parts, but not before the first. So read each part
   * from the current state when it is requested: a part of an earlier copy would undo those changes.
   */
  parts(): Iterable<readonly Record[]>;
}

/** The changes to a state, in order. When most records are outdated, the journal is compacted to the current state. */
export interface CompactingJournal<Record> extends AsyncDisposable {
  /** Appends changes, and resolves once these and all earlier ones are durable. */
  append(changes: readonly Record[], state: JournaledState<Record>): Promise<void>;
}

/** Options of `openCompactingJournal`: see `RecordJournalOptions`. */
export type CompactingJournalOptions<Record> = Omit<
  RecordJournalOptions<Record>,
  "replay" | "pendingBytesMax" | "healing"
> & {
  /** Lets the journal replace itself with the current state when it is damaged. Default: it does not. */
  readonly healing?: Omit<Healing, "records"> | undefined;
};

/** Opens a journal and returns the stored records, oldest first. Rejects like `openRecordJournal`. */
export async function openCompactingJournal<Record>(
  disk: Disk,
  options: CompactingJournalOptions<Record>,
): Promise<{ readonly journal: CompactingJournal<Record>; readonly found: readonly Record[] }> {
  const found: Record[] = [];
  const latest: Latest<Record> = { state: { size: 0, parts: () => [found] } };
  const journal = await openRecordJournal(disk, {
    ...options,
    healing: options.healing && { ...options.healing, records: recordsOf(latest) },
    // A whole state may be appended at once. The caller limits its size.
    pendingBytesMax: 2 ** 31 - 1,
    replay: (record) => void found.push(record),
  });
  return { journal: new StateJournal(journal, found.length, latest, options.onFailure), found };
}

/** The state that was passed to the latest append. */
interface Latest<Record> {
  state: JournaledState<Record>;
}

function recordsOf<Record>(latest: Latest<Record>): () => Iterable<Record> {
  return function* () {
    for (const part of latest.state.parts()) yield* part;
  };
}

class StateJournal<Record> implements CompactingJournal<Record> {
  readonly #journal: RecordJournal<Record>;
  readonly #latest: Latest<Record>;
  readonly #onFailure: (error: Error) => void;
  #records: number;
  /** How much the journal has grown during the last compaction, and where that ended. */
  #compacted: { readonly bytes: number; readonly end: number };
  #lastAppend: Promise<unknown> = Promise.resolve();
  #compaction: Promise<void> | undefined;
  #isClosing = false;

  constructor(
    journal: RecordJournal<Record>,
    records: number,
    latest: Latest<Record>,
    onFailure: (error: Error) => void,
  ) {
    this.#journal = journal;
    this.#records = records;
    this.#compacted = { bytes: 0, end: journal.journal.start };
    this.#latest = latest;
    this.#onFailure = onFailure;
  }

  async append(given: readonly Record[], state: JournaledState<Record>): Promise<void> {
    const changes = asArray(given);
    this.#latest.state = state;
    if (changes.length > 0) this.#lastAppend = this.#journal.append(changes);
    const written = this.#lastAppend;
    this.#records += changes.length;
    const { bytes, end } = this.#compacted;
    const isLong = this.#journal.journal.end - end >= garbageBytesMin + garbageFactor * bytes;
    if (isLong || this.#records >= garbageMin + garbageFactor * state.size)
      this.#compaction ??= this.#compact(state)
        // On a full disk, the old records stay in use.
        .catch((error: Error) => (error instanceof JournalFullError ? undefined : this.#onFailure(error)))
        .finally(() => {
          this.#compaction = undefined;
        });
    await written;
    // Writers must not outrun a compaction.
    if (this.#journal.journal.end - end >= 2 * (garbageBytesMin + garbageFactor * bytes))
      await this.#compaction;
  }

  /** Appends the state, then removes the records before it. */
  async #compact(state: JournaledState<Record>): Promise<void> {
    const outdated = this.#records;
    let first: number | undefined;
    for (const given of state.parts()) {
      const part = asArray(given);
      const position = await this.#journal.append(part);
      if (this.#isClosing) return;
      first ??= position;
      this.#records += part.length;
    }
    if (first === undefined) return;
    this.#journal.trim(first);
    this.#records -= outdated;
    const { end } = this.#journal.journal;
    this.#compacted = { bytes: end - first, end };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosing = true;
    await this.#compaction;
    await this.#journal[Symbol.asyncDispose]();
  }
}
