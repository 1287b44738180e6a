import { firstWhere } from "@coterie/state-machine";

/** A journal position at or after which the entry `index` and its successors follow in order. */
export interface Place {
  readonly index: number;
  readonly position: number;
}

/** The largest distance between two known positions, in entries and in bytes. */
const entriesBetween = 256;
const bytesBetween = 65_536;

/**
 * The positions of entries in the journal. Contains one position for every few hundred entries, and one for each point where
 * the log was rewritten. Ascending by index and position.
 */
export class EntryPlaces {
  #places: Place[] = [];
  /** The indexes from which the log was rewritten. Older records of these and later entries are void. */
  #rewritten: number[] = [];
  #next = 0;
  /** Entries from this position on never share a place with earlier entries. */
  #split = 0;
  /** The bytes that were written since the last place. The positions of a shared journal count writes, not bytes. */
  #bytes = 0;

  /** Notes that the entries from `index` to `last` were written at or after `position`. Their earlier positions are void. */
  note(index: number, last: number, position: number, bytes: number): void {
    const follows = index === this.#next;
    this.#next = last + 1;
    if (!follows) this.#rewrite(index);
    const before = this.#places.at(-1);
    const near =
      before !== undefined &&
      (before.position >= this.#split || position < this.#split) &&
      index < before.index + entriesBetween &&
      (this.#bytes < bytesBetween || position === before.position);
    this.#bytes = (follows && near ? this.#bytes : 0) + bytes;
    if (!follows || !near) this.#places.push({ index, position });
  }

  /** Lets the next entry at or after `position` begin a new place, so that no later entry needs the records before it. */
  split(position: number): void {
    this.#split = position;
  }

  #rewrite(index: number): void {
    while ((this.#places.at(-1)?.index ?? -1) >= index) this.#places.pop();
    while ((this.#rewritten.at(-1) ?? -1) >= index) this.#rewritten.pop();
    this.#rewritten.push(index);
  }

  /**
   * The last known position at or before an entry, and the last entry up to which the journal continues in order. Undefined if
   * the entry is not in the journal.
   */
  locate(index: number): { readonly position: number; readonly last: number } | undefined {
    const places = this.#places;
    if (index >= this.#next || places.length === 0 || places[0]!.index > index) return undefined;
    const next = firstWhere(0, places.length, (at) => places[at]!.index > index);
    const end = this.#rewritten.find((rewritten) => rewritten > index) ?? this.#next;
    return { position: places[next - 1]!.position, last: end - 1 };
  }

  /** Drops the positions of entries before `index`. Returns the first position that is still needed, if there is one. */
  forgetBefore(index: number): number | undefined {
    const places = this.#places;
    let count = 0;
    while (count + 1 < places.length && places[count + 1]!.index <= index) count++;
    if (index >= this.#next) count = places.length;
    if (count > 0) this.#places = places.slice(count);
    this.#rewritten = this.#rewritten.filter((rewritten) => rewritten > index);
    return this.#places[0]?.position;
  }

  clear(): void {
    this.#places = [];
    this.#rewritten = [];
    this.#next = 0;
  }
}
