import type { SharedRecord } from "../../gen/log.ts";
import { FoundRecords } from "./found-records.ts";

/** The position of a record that is not durable yet. */
const nowhere = Number.POSITIVE_INFINITY;

/** One group's part of the shared journal: which of the group's records are needed, and their positions. */
export class Part {
  readonly group: string;
  /** The number of the first needed record. */
  #first = 1;
  /** The positions of the first needed record and all later records. */
  #positions: number[] = [];
  /** The lengths of the same records. */
  #lengths: number[] = [];
  /** All records before this number are durable. */
  #durable = 1;
  /** The number of the record that voids all earlier records; 0 if there is none. */
  #destroyedAt = 0;
  /** The number of a record without contents. A group that has no other record was never opened. */
  #blankAt: number | undefined;
  /** The records found at startup, until the group is opened. */
  #found: FoundRecords | null = null;
  /** During startup: the highest number found. */
  #latest = 0;
  /** How often the group was opened again within a process, summed over all processes. */
  reopened = 0;
  /** Whether the group has been open since the journal was opened. */
  wasOpen = false;

  constructor(group: string) {
    this.group = group;
  }

  get first(): number {
    return this.#first;
  }

  /** The number of the next record. */
  get next(): number {
    return this.#first + this.#positions.length;
  }

  get durable(): number {
    return this.#durable;
  }

  get isEmpty(): boolean {
    const blanks = this.#blankAt === this.#first ? 1 : 0;
    return this.#positions.length === blanks || this.isDestroyed;
  }

  /** Whether the group was destroyed and not created again. */
  get isDestroyed(): boolean {
    return this.#destroyedAt > 0 && this.#destroyedAt === this.next - 1;
  }

  /** The lowest position of a needed record. This need not be the first record, which may have been moved. */
  get oldest(): number {
    let oldest = nowhere;
    for (const position of this.#positions) oldest = Math.min(oldest, position);
    return oldest;
  }

  /** The positions of the needed records before `end`. */
  positionsBefore(end: number): number[] {
    return this.#positions.filter((position) => position < end);
  }

  /**
   * Adds a record during startup, in the journal's order. A record that was moved appears again, after later records. `bytes` is
   * the encoded record, if it may be kept in memory.
   */
  found(
    { sequence, records, destroyed, reopened }: SharedRecord,
    position: number,
    length: number,
    bytes?: Uint8Array,
  ): void {
    // The record with the highest number has the current count. Older records may follow it, because they were moved.
    if (sequence >= this.#latest) this.reopened = reopened;
    if (sequence >= this.#latest && records.length === 0) this.#blankAt = sequence;
    this.#latest = Math.max(this.#latest, sequence);
    if (destroyed) {
      this.#found = null;
      this.#destroyedAt = sequence;
    }
    this.#found ??= new FoundRecords();
    this.#found.add(sequence, position, length, bytes);
  }

  /** Called at the end of startup. Only the unbroken run of records up to the highest number is valid. */
  settle(): void {
    const found = this.#found;
    if (found === null) return;
    const { first, positions, lengths } = found.settle(this.#destroyedAt);
    this.#restart(first, positions, lengths);
    this.#durable = this.next;
    if (this.isDestroyed || !found.isHeld) this.#found = null;
  }

  #restart(first: number, positions: number[], lengths: number[]): void {
    this.#first = first;
    this.#positions = positions;
    this.#lengths = lengths;
  }

  /** Returns the records found at startup, in order. Undefined on later calls, and if they must be read from the journal. */
  takeFound(): Iterable<Uint8Array> | undefined {
    const found = this.#found;
    this.#found = null;
    return found?.contents();
  }

  /** The number for a record that is about to be written. */
  number(): number {
    // The record that voided the old group does not belong to the new group.
    if (this.isDestroyed) this.trim(this.next);
    this.#positions.push(nowhere);
    this.#lengths.push(0);
    return this.next - 1;
  }

  /** Voids all records before the record with the returned number. */
  destroy(): number {
    this.#restart(this.next, [nowhere], [0]);
    this.#destroyedAt = this.#first;
    this.#found = null;
    return this.#first;
  }

  /** The number for a record without contents, after which the group no longer counts as destroyed. */
  revive(): number {
    this.#blankAt = this.number();
    return this.#blankAt;
  }

  /** Called when a record is durable at `position`. */
  placed(sequence: number, position: number, length: number): void {
    this.#durable = Math.max(this.#durable, sequence + 1);
    if (sequence < this.#first || sequence >= this.next) return;
    this.#positions[sequence - this.#first] = position;
    this.#lengths[sequence - this.#first] = length;
  }

  /** The position of a needed record; undefined for other records. */
  position(sequence: number): number | undefined {
    return this.#positions[sequence - this.#first];
  }

  /** The length of a needed record that is durable; 0 for other records. */
  length(sequence: number): number {
    return this.#lengths[sequence - this.#first] ?? 0;
  }

  /** Whether a record is needed and its latest copy lies between `from` and `to`. */
  isAt(sequence: number, from: number, to: number): boolean {
    const position = this.position(sequence);
    return position !== undefined && position >= from && position < to;
  }

  /** Drops records before this number, which are no longer needed. */
  trim(sequence: number): void {
    const count = Math.min(sequence, this.next) - this.#first;
    if (count <= 0) return;
    this.#restart(this.#first + count, this.#positions.slice(count), this.#lengths.slice(count));
  }
}
