/**
 * Reads a snapshot for one transfer. A newer snapshot may delete the file at any time, after which it cannot be opened again. So
 * the cursor keeps the file open, and keeps the bytes that may have to be sent again.
 */
export class SnapshotCursor {
  readonly #open: (offset: number) => AsyncIterable<Uint8Array>;
  readonly #onFreed: ((piece: Uint8Array) => void) | undefined;
  #file: AsyncIterator<Uint8Array> | undefined;
  /** The bytes from `#start` up to `#end`, where the file continues. */
  #pieces: Uint8Array[] = [];
  #start = 0;
  #end = 0;

  constructor(open: (offset: number) => AsyncIterable<Uint8Array>, onFreed?: (piece: Uint8Array) => void) {
    this.#onFreed = onFreed;
    this.#open = open;
  }

  /** Returns at most `bytesMax` bytes from `offset` on, and whether the snapshot ends with them. Throws the disk's errors. */
  async read(
    offset: number,
    bytesMax: number,
  ): Promise<{ readonly data: Uint8Array; readonly last: boolean }> {
    if (this.#file === undefined || offset < this.#start || offset > this.#end) {
      await this.close();
      this.#file = this.#open(offset)[Symbol.asyncIterator]();
      this.#pieces = [];
      this.#start = this.#end = offset;
    }
    await this.#has(offset);
    const data = this.#from(offset).subarray(0, bytesMax);
    return { data, last: !(await this.#has(offset + data.length)) };
  }

  /** Reads on until it has the byte at `offset`. Returns false if the snapshot ends before. */
  async #has(offset: number): Promise<boolean> {
    while (this.#end <= offset) {
      const { done, value } = await this.#file!.next();
      if (done) return false;
      this.#pieces.push(value);
      this.#end += value.length;
    }
    return true;
  }

  #from(offset: number): Uint8Array {
    let at = offset - this.#start;
    for (const piece of this.#pieces) {
      if (at < piece.length) return piece.subarray(at);
      at -= piece.length;
    }
    return new Uint8Array();
  }

  /** Frees the bytes before `offset`. */
  release(offset: number): void {
    while (this.#pieces.length > 0 && this.#start + this.#pieces[0]!.length <= offset) {
      const piece = this.#pieces.shift()!;
      this.#start += piece.length;
      this.#onFreed?.(piece);
    }
  }

  async close(): Promise<void> {
    await this.#file?.return?.();
  }
}
