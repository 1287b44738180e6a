import type { Disk } from "@coterie/ports";
import { isDamage, JournalCorruptError } from "../errors.ts";
import { inside } from "../path.ts";
import { type Journal, openJournal } from "./journal.ts";
import type { JournalOptions } from "./options.ts";
import { copyRecord, type NewRecord } from "./record-parts.ts";
import { salvageRecords } from "./recovery/salvage.ts";

/** How a journal deals with damage, if its owner has all needed records in memory. */
export interface Healing<Record = Uint8Array> {
  /** Usually `host.health`. It receives the reports, and verifies the open journal in the background. */
  readonly health:
    | {
        damaged(text: string): void;
        repaired(text: string): void;
        scrub(check: () => AsyncIterable<number>): () => void;
      }
    | undefined;
  /**
   * What happens if the journal is damaged when it opens. `refuse` rejects and changes nothing: choose it if no other node has
   * the data. `discard` starts without records. `salvage` starts with all intact records, between which any may be missing.
   */
  readonly atOpen: "refuse" | "discard" | "salvage";
  /** Called before `discard` or `salvage`. An owner that passes this function reports the end of the repair itself. */
  readonly onLoss?: (error: Error) => Promise<void>;
  /** All records that the owner still needs. They replace a journal that was damaged while it was open. */
  readonly records: () => Iterable<Record>;
}

export interface HealingJournalOptions extends Omit<JournalOptions, "replayReuses"> {
  readonly healing: Healing;
  /** Called if a disk error has interrupted a replacement. The journal then rejects all appends. */
  readonly onFailure: (error: Error) => void;
}

/** This file is among the damaged files until the new journal is complete. */
const markerName = "replacing";
const batchBytes = 2 ** 20;

const damagedFolderOf = (folder: string): string => `damaged/${folder}`;

/**
 * Opens a journal that replaces itself when it is damaged, and keeps its latest damaged files in `damaged/FOLDER`. The owner
 * has its records in memory, so `read` treats all positions as trimmed. Rejects like `openJournal`.
 */
export async function openHealingJournal(disk: Disk, options: HealingJournalOptions): Promise<Journal> {
  const { folder, identity = "", healing, replay } = options;
  const aside = damagedFolderOf(folder);
  let found: (readonly [Uint8Array, number])[] = [];
  const collect = (record: Uint8Array, position: number): void => void found.push([record, position]);
  let journal: Journal;
  try {
    if ((await disk.list(aside)).includes(markerName))
      throw new JournalCorruptError(inside(aside, markerName), 0, `the repair of ${folder} was interrupted`);
    journal = await openJournal(disk, { ...options, replay: collect, replayReuses: false });
  } catch (error) {
    if (!isDamage(error) || healing.atOpen === "refuse") throw error;
    healing.health?.damaged(`${(error as Error).message}. The node moves these files to ${aside}.`);
    await healing.onLoss?.(error as Error);
    await setAside(disk, folder);
    const records = healing.atOpen === "salvage" ? await salvageRecords(disk, aside, identity) : [];
    journal = await createJournal(disk, options, records);
    found = records.map((record) => [record, journal.start]);
    if (healing.onLoss === undefined)
      healing.health?.repaired(`A new journal has replaced ${folder}. The node rebuilds the missing data.`);
  }
  try {
    for (const [record, position] of found.splice(0)) replay(record, position);
  } catch (error) {
    await journal[Symbol.asyncDispose]();
    throw error;
  }
  return new HealingJournal(disk, options, journal);
}

/** Empties the journal's folder. After a crash, the next call continues. */
async function setAside(disk: Disk, folder: string): Promise<void> {
  const aside = damagedFolderOf(folder);
  await disk.createFolder(folder);
  await disk.createFolder(aside);
  let kept = await disk.list(aside);
  if (!kept.includes(markerName)) {
    for (const name of kept) await disk.remove(inside(aside, name));
    kept = [];
    await disk.syncFolder(aside);
    await (await disk.open(inside(aside, markerName), { create: true })).close();
    await disk.syncFolder(aside);
  }
  for (const name of await disk.list(folder))
    if (kept.includes(name)) await disk.remove(inside(folder, name));
    else await disk.rename(inside(folder, name), inside(aside, name));
  await disk.syncFolder(aside);
  await disk.syncFolder(folder);
}

/** Completes the replacement that `setAside` has begun. */
async function createJournal(
  disk: Disk,
  options: JournalOptions,
  records: Iterable<Uint8Array>,
): Promise<Journal> {
  const journal = await openJournal(disk, { ...options, replay: () => {} });
  try {
    const batch: Uint8Array[] = [];
    let bytes = 0;
    for (const record of records) {
      batch.push(record);
      bytes += record.length;
      if (bytes < batchBytes) continue;
      await journal.append(batch.splice(0));
      bytes = 0;
    }
    await journal.append(batch);
    const aside = damagedFolderOf(options.folder);
    await disk.remove(inside(aside, markerName));
    await disk.syncFolder(aside);
    return journal;
  } catch (error) {
    await journal[Symbol.asyncDispose]().catch(() => {});
    throw error;
  }
}

class HealingJournal implements Journal {
  readonly #disk: Disk;
  readonly #options: HealingJournalOptions;
  readonly #endScrub: (() => void) | undefined;
  #journal: Journal;
  /** Added to the positions of the current journal, so that positions never decrease. */
  #offset = 0;
  /** The appends that wait for a replacement. Undefined if there is no replacement in progress. */
  #delayed: (() => void)[] | undefined;
  #replacement: Promise<void> | undefined;
  #isClosed = false;

  constructor(disk: Disk, options: HealingJournalOptions, journal: Journal) {
    this.#disk = disk;
    this.#options = options;
    this.#journal = journal;
    this.#endScrub = options.healing.health?.scrub(() => this.verify());
  }

  get start(): number {
    return this.#offset + this.#journal.start;
  }

  get end(): number {
    return this.#offset + this.#journal.end;
  }

  get pendingBytes(): number {
    return this.#journal.pendingBytes;
  }

  append(records: readonly NewRecord[]): Promise<number> {
    const [delayed, offset] = [this.#delayed, this.#offset];
    if (delayed === undefined) {
      const appended = this.#journal.append(records);
      return offset === 0 ? appended : appended.then((position) => offset + position);
    }
    const copies = records.map(copyRecord);
    return new Promise((resolve) => delayed.push(() => resolve(this.append(copies))));
  }

  read(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async trim(position: number): Promise<void> {
    if (this.#delayed === undefined && position > this.start)
      await this.#journal.trim(position - this.#offset);
  }

  /** Replaces the journal if it is damaged. */
  async *verify(): AsyncIterable<number> {
    try {
      yield* this.#journal.verify!();
    } catch (error) {
      if (this.#isClosed) return;
      if (!isDamage(error)) throw error;
      if (this.#delayed === undefined) this.#replacement = this.#replace(error as Error);
      await this.#replacement;
    }
  }

  async #replace({ message }: Error): Promise<void> {
    const { folder, healing, onFailure } = this.#options;
    const delayed: (() => void)[] = [];
    this.#delayed = delayed;
    healing.health?.damaged(`${message}. The node writes this journal again from memory.`);
    try {
      await this.#journal[Symbol.asyncDispose]().catch(() => {});
      await setAside(this.#disk, folder);
      const journal = await createJournal(this.#disk, this.#options, healing.records());
      this.#offset = this.end;
      this.#journal = journal;
      healing.health?.repaired(`The journal ${folder} was written again from memory.`);
    } catch (error) {
      onFailure(error as Error);
    }
    this.#delayed = undefined;
    for (const append of delayed) append();
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#journal.metrics();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#endScrub?.();
    await this.#replacement;
    await this.#journal[Symbol.asyncDispose]();
  }
}
