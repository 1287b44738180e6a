import { extendSeal, frameBytes, kindRecord, recordHeaderBytes, sealRecord, writeLength } from "../format.ts";
import { copiedBytesOf, type LentPart, lentPartsOf, type NewRecord, recordLength } from "../record-parts.ts";

/** An append whose records are not all durable yet. */
interface Waiter {
  /** The offset of the append's first record in the batch. */
  readonly begin: number;
  /** The offset after the append's last record in the batch. */
  readonly end: number;
  /** The position of the append's first record in the journal, once this record has been written. */
  position: number | undefined;
  resolve(position: number): void;
  reject(error: Error): void;
}

/** A lent part. Offsets in the batch count its bytes, but the batch's buffer does not contain them. */
interface Loan {
  /** The offset of the part in the batch. */
  readonly offset: number;
  /** The index in the buffer at which the part is left out. */
  readonly at: number;
  readonly bytes: Uint8Array;
}

/** A buffer that is larger than this is reused only until the garbage collector frees it, so an idle journal stays small. */
const keptBytesMax = 1024 * 1024;

/** Records to be written together, in the layout of the segment. They are copied, except for their lent parts. */
export class Batch {
  #bytes = new Uint8Array(4096);
  #view = new DataView(this.#bytes.buffer);
  #large: WeakRef<Uint8Array<ArrayBuffer>> | undefined;
  #length = 0;
  /** The number of bytes in the buffer. */
  #used = 0;
  #loans: Loan[] = [];
  #waiters: Waiter[] = [];
  /** Waiters before this index have been resolved or rejected. */
  #settled = 0;
  /** Records before this offset are durable. */
  #durable = 0;

  get length(): number {
    return this.#length;
  }

  /** Bytes that are not durable yet. */
  get pendingBytes(): number {
    return this.#length - this.#durable;
  }

  get empty(): boolean {
    return this.#waiters.length === 0;
  }

  /** Adds the records of one append, which take `bytes` bytes without their lent parts. Resolves once they are durable. */
  add(records: readonly NewRecord[], bytes: number): Promise<number> {
    const wanted = this.#used + bytes;
    if (wanted > this.#bytes.length) this.#grow(wanted);
    const begin = this.#length;
    for (const record of records) this.#addRecord(record);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ begin, end: this.#length, position: undefined, resolve, reject });
    });
  }

  #addRecord(record: NewRecord): void {
    const copied = copiedBytesOf(record);
    const length = recordLength(record);
    const content = this.#used + recordHeaderBytes;
    const end = this.#used + frameBytes(length) - (length - copied.length);
    // Clears the last four bytes, which include the padding. The header and the content then overwrite all other bytes.
    this.#view.setUint32(end - 4, 0);
    writeLength(this.#view, this.#used, length, kindRecord);
    this.#bytes.set(copied, content);
    if (length > copied.length) this.#borrow(lentPartsOf(record), content);
    this.#used = end;
    this.#length += frameBytes(length);
  }

  /** Notes the lent parts of the record that is being added, whose content begins at index `content` in the buffer. */
  #borrow(parts: readonly LentPart[], content: number): void {
    let lentBytes = this.#length - this.#used;
    for (const { at, bytes } of parts) {
      // An empty part could have the offset of the next record.
      if (bytes.length > 0) this.#loans.push({ offset: content + at + lentBytes, at: content + at, bytes });
      lentBytes += bytes.length;
    }
  }

  /**
   * Completes the headers of the records, starting at offset `from`, that fit into `room` bytes. The first of these records
   * goes to `position`. Returns the offset after the last one.
   */
  seal(from: number, room: number, position: number, durable: number, identity: number): number {
    let offset = from;
    while (offset < this.#length) {
      const loan = this.#loans.length === 0 ? undefined : this.#loans[this.#loansBefore(offset)];
      const at = this.#indexOf(offset, loan);
      const length = this.#view.getUint32(at + 4, true) >>> 2;
      const next = offset + frameBytes(length);
      if (next - from > room) break;
      const content = offset + recordHeaderBytes;
      const head = loan === undefined ? length : Math.min(length, loan.offset - content);
      sealRecord(this.#bytes, this.#view, at, head, position + offset - from, durable, identity);
      if (head < length)
        for (const chunk of this.chunks(content + head, content + length)) extendSeal(this.#view, at, chunk);
      offset = next;
    }
    return offset;
  }

  /** The bytes between two offsets, without a copy. Neither offset may be inside a lent part. */
  chunks(from: number, to: number): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    for (let offset = from, i = this.#loansBefore(from); offset < to;) {
      const loan = this.#loans[i];
      const at = this.#indexOf(offset, loan);
      const length = Math.min(to, loan?.offset ?? to) - offset;
      const chunk = length > 0 ? this.#bytes.subarray(at, at + length) : this.#loans[i++]!.bytes;
      chunks.push(chunk);
      offset += chunk.length;
    }
    return chunks;
  }

  /** The number of lent parts that begin before an offset. */
  #loansBefore(offset: number): number {
    let low = 0;
    for (let high = this.#loans.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#loans[middle]!.offset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index in the buffer for an offset in the batch. `next` is the first lent part from that offset on. */
  #indexOf(offset: number, next: Loan | undefined): number {
    return offset - (next === undefined ? this.#length - this.#used : next.offset - next.at);
  }

  /** Resolves the appends whose records, from `from` to `to`, are now durable. The first of these records is at `position`. */
  settle(from: number, to: number, position: number): void {
    this.#durable = to;
    for (; this.#settled < this.#waiters.length; this.#settled++) {
      const waiter = this.#waiters[this.#settled]!;
      if (waiter.begin > to || (waiter.begin === to && waiter.end > to)) return;
      waiter.position ??= position + waiter.begin - from;
      if (waiter.end > to) return;
      waiter.resolve(waiter.position);
    }
  }

  /** Rejects all appends that have not been resolved. */
  reject(error: Error): void {
    for (const waiter of this.#waiters.slice(this.#settled)) waiter.reject(error);
    this.#settled = this.#waiters.length;
  }

  /** Empties the batch for reuse. */
  clear(): void {
    this.#length = 0;
    this.#used = 0;
    if (this.#loans.length > 0) this.#loans = [];
    this.#waiters = [];
    this.#settled = 0;
    this.#durable = 0;
    if (this.#bytes.length <= keptBytesMax) return;
    this.#large = new WeakRef(this.#bytes);
    this.#moveTo(new Uint8Array(4096));
  }

  #grow(wanted: number): void {
    const large = this.#large?.deref();
    // Small batches must not keep a much larger buffer alive.
    const fits = large !== undefined && wanted <= large.length && wanted >= large.length / 64;
    this.#moveTo(fits ? large : new Uint8Array(Math.max(wanted, this.#bytes.length * 2)));
  }

  #moveTo(bytes: Uint8Array<ArrayBuffer>): void {
    bytes.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = bytes;
    this.#view = new DataView(this.#bytes.buffer);
  }
}
