const slotsMin = 64;

/**
 * Pending calls by 32-bit id, which the table assigns. The table is a ring of slots, because a `Map` with millions of
 * short-lived entries is slow: an outgrown hash table keeps pointing to its successor, and once it is in the old generation, V8
 * keeps all later tables and their calls alive. All operations take amortised constant time.
 */
export class CallTable<Call extends { readonly id: number }> {
  /** At most half of the slots are in use, so a free slot is always near. The number of slots is a power of two. */
  #slots: (Call | undefined)[] = new Array(slotsMin).fill(undefined);
  size = 0;
  #lastId: number;

  /** The first call gets the id after `lastId`. */
  constructor(lastId = 0) {
    this.#lastId = lastId;
  }

  /** Returns the id for the next call. Ids wrap around after 2^32. Ids whose slots are in use are skipped. */
  nextId(): number {
    if (this.size * 2 >= this.#slots.length) this.#grow();
    const slots = this.#slots;
    const mask = slots.length - 1;
    let id = this.#lastId;
    do id = (id + 1) >>> 0;
    while (slots[id & mask] !== undefined);
    this.#lastId = id;
    return id;
  }

  /** Adds a call with the last id that `nextId` returned. */
  add(call: Call): void {
    this.#slots[call.id & (this.#slots.length - 1)] = call;
    this.size++;
  }

  get(id: number): Call | undefined {
    const call = this.#slots[id & (this.#slots.length - 1)];
    return call?.id === id ? call : undefined;
  }

  delete(call: Call): void {
    const at = call.id & (this.#slots.length - 1);
    if (this.#slots[at] !== call) return;
    this.#slots[at] = undefined;
    this.size--;
  }

  /** Iterates in no particular order. Calls added or removed during the iteration may or may not be included. */
  *[Symbol.iterator](): Generator<Call, void, undefined> {
    for (const call of this.#slots) if (call !== undefined) yield call;
  }

  /** The larger ring uses one more bit of the ids, so calls from different slots never collide in it. */
  #grow(): void {
    const slots: (Call | undefined)[] = new Array(this.#slots.length * 2).fill(undefined);
    for (const call of this.#slots) if (call !== undefined) slots[call.id & (slots.length - 1)] = call;
    this.#slots = slots;
  }
}
