/** A full piece of a column has 2 ** 12 numbers. The last piece grows to that size, so an idle group needs little memory. */
const pieceBits = 12;
const pieceLength = 2 ** pieceBits;
const firstLength = 64;
const offsetMax = 2 ** 32 - 1;

/** Numbers, stored as offsets from a base: in four bytes each if all offsets fit, otherwise in eight. */
interface Piece {
  readonly base: number;
  readonly offsets: Uint32Array | Float64Array;
}

/**
 * A long list of integers that grows at the end and is dropped from the front. Numbers that are close together take four bytes
 * each. They are stored outside the heap, so that the garbage collector does not scan them. The list consists of pieces, so it
 * is never copied as a whole.
 */
export class Column {
  readonly #pieces: Piece[] = [];
  /** How many numbers were dropped from the first piece. */
  #skipped = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(value: number): void {
    const to = this.#skipped + this.#length;
    const at = to & (pieceLength - 1);
    const { base, offsets } = this.#pieceFor(to >>> pieceBits, at, value);
    offsets[at] = value - base;
    this.#length++;
  }

  /** Returns the piece with this number. Enlarges it if necessary, so that `value` can be stored at position `at`. */
  #pieceFor(number: number, at: number, value: number): Piece {
    const piece = this.#pieces[number] ?? { base: value, offsets: new Uint32Array(0) };
    const { base, offsets } = piece;
    const distance = value - base;
    const fits = offsets instanceof Float64Array || (distance >= 0 && distance <= offsetMax);
    if (fits && at < offsets.length) return piece;
    const least = number > 0 ? pieceLength : Math.min(pieceLength, Math.max(firstLength, at * 2));
    const length = Math.max(offsets.length, least);
    const grown = fits && offsets instanceof Uint32Array ? new Uint32Array(length) : new Float64Array(length);
    grown.set(offsets);
    const room = { base, offsets: grown };
    this.#pieces[number] = room;
    return room;
  }

  /** The number at position `at`, counted from the first number that is kept. */
  at(at: number): number {
    const from = at + this.#skipped;
    const { base, offsets } = this.#pieces[from >>> pieceBits]!;
    return base + offsets[from & (pieceLength - 1)]!;
  }

  truncate(length: number): void {
    this.#length = length;
    this.#pieces.length = Math.min(
      this.#pieces.length,
      Math.ceil((this.#skipped + this.#length) / pieceLength),
    );
  }

  dropFront(count: number): void {
    this.#skipped += count;
    this.#length -= count;
    const whole = Math.min(this.#skipped >>> pieceBits, this.#pieces.length);
    if (whole === 0) return;
    this.#pieces.splice(0, whole);
    this.#skipped -= whole * pieceLength;
  }
}
