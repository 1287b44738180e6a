/** The kinds of open edits. A single removal can continue in either direction. */
const NOTHING = 0;
const INSERTS = 1;
const REMOVES_ONE = 2;
const REMOVES_FORWARD = 3;
const REMOVES_BACKWARD = 4;

/** Maximum size of an open edit. This limits the work for the next access to the tree or log, which applies the edit. */
const SIZE_MAX = 1 << 16;

/**
 * The last local edit, as long as it can be continued by typing, backspacing or deleting forwards. About 95 of 100 keystrokes
 * only continue the previous edit, so they only change the size here. The sequence applies them as a single edit before
 * anything accesses its tree or log.
 */
export class OpenEdit {
  replica = 0;
  /** The visible index of the insertion, or of the first removed element. */
  index = 0;
  size = 0;
  #kind = NOTHING;
  #sizeMax = 0;
  /** The number of elements from `index` to the end of the sequence, before the removal. */
  #behind = 0;

  get inserts(): boolean {
    return this.#kind === INSERTS;
  }

  get backward(): boolean {
    return this.#kind === REMOVES_BACKWARD;
  }

  /** The change in the length of the sequence. */
  get growth(): number {
    return this.#kind === INSERTS ? this.size : -this.size;
  }

  /** Starts an insertion that may grow to `sizeMax` elements. */
  insert(replica: number, index: number, size: number, sizeMax: number): void {
    this.#begin(INSERTS, replica, index, size, sizeMax);
  }

  /** Starts a removal that may grow to `sizeMax` elements; `behind` is the number of elements from `index` on. */
  remove(replica: number, index: number, size: number, sizeMax: number, behind: number): void {
    this.#begin(size === 1 ? REMOVES_ONE : REMOVES_FORWARD, replica, index, size, sizeMax);
    this.#behind = behind;
  }

  /** Continues an insertion. Returns false and changes nothing if the new text does not continue it. */
  continueInsert(index: number, size: number): boolean {
    if (index !== this.index + this.size || this.#kind !== INSERTS || this.size + size > this.#sizeMax)
      return false;
    this.size += size;
    return true;
  }

  /** Continues a removal with the element at `index`. Returns false and changes nothing if that element is not next. */
  continueRemove(index: number): boolean {
    const kind = index === this.index ? REMOVES_FORWARD : REMOVES_BACKWARD;
    const isNext =
      kind === REMOVES_FORWARD ? this.size < this.#behind : index === this.index - 1 && index >= 0;
    if (!isNext || (this.#kind !== kind && this.#kind !== REMOVES_ONE) || this.size >= this.#sizeMax)
      return false;
    this.#kind = kind;
    this.index = index;
    this.size++;
    return true;
  }

  close(): void {
    this.size = 0;
    this.#kind = NOTHING;
  }

  #begin(kind: number, replica: number, index: number, size: number, sizeMax: number): void {
    this.#kind = kind;
    this.replica = replica;
    this.index = index;
    this.size = size;
    this.#sizeMax = Math.min(sizeMax, SIZE_MAX);
  }
}
