import type { Reader } from "../../bytes/reader.ts";
import { CorruptBytesError } from "../../errors.ts";
import type { Entry } from "./entry.ts";
import { BRACKET, KeyLookup, UnknownPartError } from "./key-lookup.ts";

/** The end of a presence mark's key. It is sorted after the ends of all sibling keys. */
const MARK = /* @__PURE__ */ Uint8Array.of(0x30, BRACKET);
const MARK_RANK = Number.POSITIVE_INFINITY;

/** Finds lattices by the keys in an encoding. Most keys are compared as bytes, without decoding them. */
export class KeyReader extends KeyLookup {
  /** The position and size of the prefix that the next key may share, and the rank of the last field found. */
  #stemAt = 0;
  #stemSize = 0;
  #rank = 0;
  #last: Entry | undefined;

  /** Finds the part whose key comes next in an encoding. Throws the same errors as `at`, and rejects unsorted keys. */
  read(reader: Reader): Entry {
    const size = reader.uint();
    const from = reader.at;
    const isSame =
      this.#stemSize > 0 && size > this.#stemSize && reader.repeats(this.#stemAt, this.#stemSize);
    const isSibling = isSame || this.#isBelowNext(reader, size);
    const nextSibling = isSibling ? this.#nextSibling(reader, size - this.#stemSize) : undefined;
    if (nextSibling !== undefined) {
      this.#last = nextSibling;
      return nextSibling;
    }
    const key = isSibling ? this.above.stem + reader.textOf(size - this.#stemSize) : reader.textOf(size);
    if (this.#last !== undefined && this.#last.key >= key) throw new CorruptBytesError("keys are not sorted");
    const part = this.at(key);
    this.#last = part;
    this.#rememberStem(part, from, size);
    return part;
  }

  /** Like `read`, but returns undefined for parts that the schema lacks. */
  readKnown(reader: Reader): Entry | undefined {
    try {
      return this.read(reader);
    } catch (error) {
      if (error instanceof UnknownPartError) return undefined;
      throw error;
    }
  }

  /** Whether the key starts with the key of the record's next entry, as is usual after the previous entry's last field. */
  #isBelowNext(reader: Reader, size: number): boolean {
    const next = this.next;
    if (next === undefined || next.stem <= this.above.stem || next.stem.length >= size) return false;
    const from = reader.at;
    if (!reader.skipLetters(next.stem)) return false;
    this.inRecord!.step();
    this.above = next;
    this.#stemAt = from;
    this.#stemSize = next.stem.length;
    this.#rank = -1;
    return true;
  }

  /** Finds a later field of the same map, or the presence mark. Compares only the end of the key, without decoding it. */
  #nextSibling(reader: Reader, size: number): Entry | undefined {
    const above = this.above;
    const { inOrder, endBytes, fields } = above.shape;
    for (let rank = this.#rank + 1; rank < inOrder.length; rank++) {
      const number = inOrder[rank]!;
      const end = endBytes[number]!;
      if (end.length !== size || !fields[number]!.isPart || !reader.skip(end, size)) continue;
      this.#rank = rank;
      return above.field(number);
    }
    if (size !== MARK.length || this.#rank === MARK_RANK || !above.isKey || !reader.skip(MARK, size))
      return undefined;
    this.#rank = MARK_RANK;
    return above.mark;
  }

  /** Remembers the common prefix of the keys of a part and its siblings. The part's key is at `from`. */
  #rememberStem({ name }: Entry, from: number, size: number): void {
    const { shape } = this.above;
    this.#stemSize = 0;
    if (shape.values !== undefined) return;
    const number = name === 0 ? undefined : shape.slotOf(name);
    const end = number === undefined ? MARK : shape.endBytes[number]!;
    this.#stemAt = from;
    this.#stemSize = size - end.length;
    this.#rank = number === undefined ? MARK_RANK : shape.ranks[number]!;
  }
}
