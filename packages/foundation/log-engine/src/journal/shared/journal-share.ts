import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import {
  type DiskRoom,
  type Excerpt,
  type Journal,
  type NewRecord,
  type Replay,
  recordLength,
} from "@coterie/storage";
import { SharedRecord } from "../../gen/log.ts";
import type { LogErrors } from "../../protocol.ts";
import type { Abandon, RepairLink } from "../journal-repair.ts";
import type { Part } from "./part.ts";

const readBytes = 262_144;
/** Each step costs several turns of the event loop. So a caller that asks for much gets steps up to this size. */
const readBytesMax = 4 * 2 ** 20;
/** Each record of a step may need a read of its own. */
const readRecordsMax = 1_024;
/** The overhead of a record. */
const overheadBytes = 8;

export interface ShareParts {
  readonly errors: LogErrors;
  readonly clock?: Clock | undefined;
  readonly journal: Journal;
  readonly part: Part;
  /** Appends a record. Resolves with the record's number once it is durable. */
  readonly write: (sequence: number, records: readonly NewRecord[]) => Promise<number>;
  /** How many bytes of an append go into one journal record: at least one of the group's records, then as many as fit. */
  readonly recordBytesMax: number;
  /** Adds the group's member to the repairs of the journal. */
  readonly repairWith: (abandon: Abandon) => RepairLink | undefined;
  readonly room?: DiskRoom | undefined;
  /** Whether the groups write faster than the journal frees space. */
  readonly isCrowded?: () => boolean;
  readonly trimmed?: () => void;
  /** Called when the share is closed. */
  readonly closed: () => void;
}

/** One group's share of a journal, with the interface of a separate journal. Its positions are record numbers. */
export class JournalShare implements Journal {
  readonly #journal: Journal;
  readonly #part: Part;
  readonly #parts: ShareParts;
  /** The last append that takes several records, or that has to wait for such an append. */
  #last: Promise<void> | undefined;

  constructor(parts: ShareParts) {
    this.#journal = parts.journal;
    this.#part = parts.part;
    this.#parts = parts;
  }

  get start(): number {
    return this.#part.first;
  }

  get end(): number {
    return this.#part.durable;
  }

  get pendingBytes(): number {
    return this.#journal.pendingBytes;
  }

  get isCrowded(): boolean {
    return this.#parts.isCrowded?.() === true;
  }

  /** Replays the group's records: from memory after the start, or from disk if the group is opened again. */
  async replay(replay: Replay): Promise<void> {
    const found = this.#part.takeFound();
    if (found === undefined) {
      for (let next = this.start; ;) {
        const step = await this.#step(next, readBytes);
        if (step.length === 0) return;
        for (const { sequence, records } of step) for (const record of records) replay(record, sequence);
        next += step.length;
      }
    }
    const { clock } = this.#parts;
    let unpaused = 0;
    for (const bytes of found) {
      const { sequence, records } = SharedRecord.decode(bytes);
      for (const record of records) replay(record, sequence);
      unpaused += bytes.length;
      if (unpaused < readBytes || !clock) continue;
      unpaused = 0;
      await sleep(clock, 0);
    }
  }

  append(records: readonly NewRecord[]): Promise<number> {
    const position = this.#part.next;
    const { write, recordBytesMax } = this.#parts;
    const first = fitting(records, 0, recordBytesMax);
    // Nearly every append is a single record, and can return the journal's own promise. These promises resolve in order.
    if (this.#last === undefined && first.length > 0 && first.length === records.length)
      return write(this.#part.number(), first);
    const writing: Promise<unknown>[] = [this.#last ?? this.#journal.append([])];
    for (let at = 0; at < records.length;) {
      const taken = fitting(records, at, recordBytesMax);
      at += taken.length;
      writing.push(write(this.#part.number(), taken));
    }
    const written = Promise.all(writing).then(() => position);
    const settled = (): void => {
      if (this.#last === last) this.#last = undefined;
    };
    const last: Promise<void> = written.then(settled, settled);
    this.#last = last;
    return written;
  }

  async read(position: number, bytesMax: number): Promise<Excerpt | undefined> {
    if (position < this.start) return undefined;
    const read: Uint8Array[] = [];
    let room = bytesMax;
    let next = position;
    while (read.length === 0 || this.#part.length(next) <= room) {
      const step = await this.#step(next, Math.min(room, readBytesMax));
      if (step.length === 0) break;
      for (const { records } of step) {
        for (const record of records) read.push(record);
        room -= this.#part.length(next++);
      }
    }
    // Undefined if the journal was trimmed during the read.
    return next === position && position < this.start ? undefined : { records: read, next };
  }

  /**
   * Reads the record with the number `from`, and some later ones that fit in `bytesMax`. Skips the records of other groups.
   * Returns none if that record is trimmed or not durable.
   */
  async #step(from: number, bytesMax: number): Promise<SharedRecord[]> {
    const part = this.#part;
    const places: { position: number; length: number }[] = [];
    const end = Math.min(part.durable, from + readRecordsMax);
    for (let next = from, bytes = 0; next < end; next++) {
      const [position, length] = [part.position(next), part.length(next)];
      bytes += length;
      if (position === undefined || (next > from && bytes > bytesMax)) break;
      places.push({ position, length });
    }
    if (places.length === 0) return [];
    const step = ((await this.#journal.pick!(places)) ?? []).map((bytes) => SharedRecord.decode(bytes));
    const isOwn = step.every(({ group, sequence }, i) => group === part.group && sequence === from + i);
    if (step.length > 0 && isOwn) return step;
    // If the record was moved or trimmed during the read, look up its new position. Otherwise the journal is damaged.
    if (part.position(from) !== places[0]!.position) return this.#step(from, bytesMax);
    throw new this.#parts.errors.GroupStateError(
      `Record ${from} of group ${part.group} is not where it was written.`,
    );
  }

  async trim(position: number): Promise<void> {
    this.#part.trim(position);
    this.#parts.trimmed?.();
  }

  repairWith(abandon: Abandon): RepairLink | undefined {
    return this.#parts.repairWith(abandon);
  }

  metrics(): Readonly<Record<string, number>> {
    const { syncMsLast = 0, syncMsNow = 0, syncMsTotal = 0, bytes = 0 } = this.#journal.metrics();
    return { records: this.#part.next - this.#part.first, syncMsLast, syncMsNow, syncMsTotal, bytes };
  }

  /** Waits for pending writes. */
  async [Symbol.asyncDispose](): Promise<void> {
    const written = this.append([]).catch(() => {});
    await (this.#parts.room?.unlessStuck(written) ?? written);
    this.#parts.closed();
  }
}

function fitting(records: readonly NewRecord[], from: number, bytesMax: number): readonly NewRecord[] {
  let bytes = 0;
  let to = from;
  for (; to < records.length; to++) {
    bytes += recordLength(records[to]!) + overheadBytes;
    if (to > from && bytes > bytesMax) break;
  }
  return from === 0 && to === records.length ? records : records.slice(from, to);
}
