import { type Clock, sleep } from "@coterie/host";
import type { DiskRoom, Excerpt, Journal, Replay } from "@coterie/storage";
import { SharedRecord } from "../../gen/log.ts";
import type { LogErrors } from "../../protocol.ts";
import type { Abandon, RepairLink } from "../journal-repair.ts";
import type { Part } from "./part.ts";

const readBytes = 262_144;
/** Each step costs several turns of the event loop. So a caller that asks for much gets steps up to this size. */
const readBytesMax = 4 * 2 ** 20;
/** The overhead of a record. */
const overheadBytes = 8;

export interface ShareParts {
  readonly errors: LogErrors;
  readonly clock?: Clock | undefined;
  readonly journal: Journal;
  readonly part: Part;
  /** Appends a record. Resolves with the record's number once it is durable. */
  readonly write: (sequence: number, records: readonly Uint8Array[]) => Promise<number>;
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
      for await (const { sequence, records } of this.#records(this.start))
        for (const record of records) replay(record, sequence);
      return;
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

  append(records: readonly Uint8Array[]): Promise<number> {
    const position = this.#part.next;
    const { write, recordBytesMax } = this.#parts;
    const first = fitting(records, 0, recordBytesMax);
    // Nearly every append is a single record, and can return the journal's own promise. These promises resolve in order.
    if (this.#last === undefined && first.length > 0 && first.length === records.length)
      return write(this.#part.number(), first);
    const writing: Promise<unknown>[] = [this.#last ?? this.#journal.append([])];
    for (let at = 0; at < records.length; ) {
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
    let bytes = 0;
    let next = position;
    const stepBytes = Math.max(readBytes, Math.min(bytesMax, readBytesMax));
    for await (const { sequence, records } of this.#records(position, stepBytes)) {
      const size = records.reduce((sum, record) => sum + record.length, 0);
      if (read.length > 0 && bytes + size > bytesMax) break;
      read.push(...records);
      bytes += size;
      next = sequence + 1;
    }
    // Undefined if the journal was trimmed during the read.
    return next === position && position < this.start ? undefined : { records: read, next };
  }

  /** The group's records from a number on. The journal has records of other groups in between. */
  async *#records(
    from: number,
    stepBytes: number = readBytes,
  ): AsyncIterable<{ sequence: number; records: readonly Uint8Array[] }> {
    let next = from;
    while (next < this.#part.durable) {
      const position = this.#part.position(next);
      if (position === undefined) return;
      const excerpt = await this.#journal.read(position, stepBytes);
      const from = next;
      for (const bytes of excerpt?.records ?? []) {
        const { group, sequence, records } = SharedRecord.decode(bytes);
        if (group !== this.#part.group || sequence !== next) continue;
        yield { sequence, records };
        next++;
      }
      // If the record was moved or trimmed during the read, look up its new position. Otherwise the journal is damaged.
      if (next === from && this.#part.position(next) === position)
        throw new this.#parts.errors.GroupStateError(
          `Record ${next} of group ${this.#part.group} is not where it was written.`,
        );
    }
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

function fitting(records: readonly Uint8Array[], from: number, bytesMax: number): readonly Uint8Array[] {
  let bytes = 0;
  let to = from;
  for (; to < records.length; to++) {
    bytes += records[to]!.length + overheadBytes;
    if (to > from && bytes > bytesMax) break;
  }
  return from === 0 && to === records.length ? records : records.slice(from, to);
}
