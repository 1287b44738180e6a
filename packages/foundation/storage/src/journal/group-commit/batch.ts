import { frameBytes, kindRecord, recordHeaderBytes, sealRecord, writeLength } from "../format.ts";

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

/** A buffer that is larger than this is reused only until the garbage collector frees it, so an idle journal stays small. */
const keptBytesMax = 1024 * 1024;

/** Records to be written together, in the layout of the segment. They are copied, so callers may reuse their buffers. */
export class Batch {
  #bytes = new Uint8Array(4096);
  #view = new DataView(this.#bytes.buffer);
  #large: WeakRef<Uint8Array<ArrayBuffer>> | undefined;
  #length = 0;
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

  /** Adds the records of one append, which take `bytes` bytes in the segment. Resolves once they are durable. */
  add(records: readonly Uint8Array[], bytes: number): Promise<number> {
    const wanted = this.#length + bytes;
    if (wanted > this.#bytes.length) this.#grow(wanted);
    const begin = this.#length;
    for (const record of records) {
      const at = this.#length;
      const end = at + frameBytes(record.length);
      // Clears the last four bytes, which include the padding. The header and the content then overwrite all other bytes.
      this.#view.setUint32(end - 4, 0);
      writeLength(this.#view, at, record.length, kindRecord);
      this.#bytes.set(record, at + recordHeaderBytes);
      this.#length = end;
    }
    return new Promise((resolve, reject) => {
      this.#waiters.push({ begin, end: this.#length, position: undefined, resolve, reject });
    });
  }

  /**
   * Completes the headers of the records, starting at offset `from`, that fit into `room` bytes. The first of these records
   * goes to `position`. Returns the offset after the last one.
   */
  seal(from: number, room: number, position: number, durable: number, identity: number): number {
    let at = from;
    while (at < this.#length) {
      const length = this.#view.getUint32(at + 4, true) >>> 2;
      const next = at + frameBytes(length);
      if (next - from > room) break;
      sealRecord(this.#bytes, this.#view, at, length, position + at - from, durable, identity);
      at = next;
    }
    return at;
  }

  bytes(from: number, to: number): Uint8Array {
    return this.#bytes.subarray(from, to);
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
    bytes.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = bytes;
    this.#view = new DataView(this.#bytes.buffer);
  }
}
