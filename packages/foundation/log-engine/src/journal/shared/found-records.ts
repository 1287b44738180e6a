/** A group with more bytes reads them from the journal again. Few groups can be that large, so this costs few passes. */
const heldBytesMax = 32 * 2 ** 20;

/**
 * The records of one group that the journal had at startup. There may be millions, so they have no objects of their own: their
 * numbers are in arrays, and their contents are in one buffer.
 */
export class FoundRecords {
  readonly #sequences: number[] = [];
  readonly #positions: number[] = [];
  readonly #lengths: number[] = [];
  /** The contents, and the offset after each record; null once a record was not held. */
  #held: { bytes: Uint8Array; readonly ends: number[] } | null = { bytes: new Uint8Array(), ends: [] };
  /** The valid records in the order of their numbers, as indexes into the arrays. */
  #valid: Int32Array = new Int32Array();

  /** Adds a record in the journal's order. Copies its bytes, if they are given. */
  add(sequence: number, position: number, length: number, bytes: Uint8Array | undefined): void {
    this.#sequences.push(sequence);
    this.#positions.push(position);
    this.#lengths.push(length);
    const held = this.#held;
    if (held === null) return;
    const at = held.ends.at(-1) ?? 0;
    if (bytes === undefined || at + bytes.length > heldBytesMax) {
      this.#held = null;
      return;
    }
    if (at + bytes.length > held.bytes.length) {
      const grown = new Uint8Array(Math.min(heldBytesMax, 2 * (at + bytes.length)));
      grown.set(held.bytes);
      held.bytes = grown;
    }
    held.bytes.set(bytes, at);
    held.ends.push(at + bytes.length);
  }

  /**
   * Finds the valid records: the unbroken run up to the highest number, without the record `voided` unless it is the last. Of
   * a record that was moved, the latest copy counts. Returns the first number, the positions and the lengths.
   */
  settle(voided: number): {
    readonly first: number;
    readonly positions: number[];
    readonly lengths: number[];
  } {
    const sequences = this.#sequences;
    const count = sequences.length;
    const last = sequences.reduce((highest, sequence) => Math.max(highest, sequence));
    const lowest = last - count + 1;
    const slots = new Int32Array(count).fill(-1);
    for (let i = 0; i < count; i++) if (sequences[i]! >= lowest) slots[sequences[i]! - lowest] = i;
    let first = last;
    while (first > lowest && slots[first - 1 - lowest]! >= 0 && first - 1 !== voided) first--;
    this.#valid = slots.subarray(first - lowest);
    const positions: number[] = [];
    const lengths: number[] = [];
    for (const i of this.#valid) {
      positions.push(this.#positions[i]!);
      lengths.push(this.#lengths[i]!);
    }
    return { first, positions, lengths };
  }

  get isHeld(): boolean {
    return this.#held !== null;
  }

  /** The bytes of the valid records, in order. They must be held. */
  *contents(): Iterable<Uint8Array> {
    const { bytes, ends } = this.#held!;
    for (const i of this.#valid) yield bytes.subarray(i === 0 ? 0 : ends[i - 1], ends[i]);
  }
}
