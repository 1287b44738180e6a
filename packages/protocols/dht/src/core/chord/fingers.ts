import type { Contact } from "../../gen/dht.ts";
import { after, distance, type Identifier } from "../identifiers.ts";

/** The finger table: finger i is the first node at or after self + 2^i. It only shortens lookups. */
export class Fingers {
  readonly #self: Identifier;
  readonly #bits: number;
  readonly #fingers = new Map<number, Contact>();
  #next: number;

  constructor(self: Identifier, bits: number) {
    this.#self = self;
    this.#bits = bits;
    this.#next = bits - 1;
  }

  [Symbol.iterator](): Iterator<Contact> {
    return this.#fingers.values();
  }

  start(index: number): Identifier {
    return after(this.#self, 2 ** index, this.#bits);
  }

  /** The finger to refresh next. Fingers that the successor list covers are dropped instead, or their addresses would age. */
  next(lastSuccessor: Contact): number {
    const index = this.#next;
    const covered = distance(this.#self, lastSuccessor.id, this.#bits);
    this.#next = 2 ** (index - 1) > covered && index > 0 ? index - 1 : this.#bits - 1;
    if (this.#next >= index)
      for (const other of this.#fingers.keys()) if (other < index) this.#fingers.delete(other);
    return index;
  }

  set(index: number, contact: Contact): void {
    if (contact.id === this.#self) this.#fingers.delete(index);
    else this.#fingers.set(index, contact);
  }

  forget(contact: Contact): void {
    for (const [index, { id }] of this.#fingers) if (id === contact.id) this.#fingers.delete(index);
  }
}
