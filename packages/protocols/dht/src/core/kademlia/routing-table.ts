import type { Contact } from "../../gen/dht.ts";
import { type Identifier, xor } from "../identifiers.ts";

/** Contacts whose distance has the same highest bit, the least recently seen first. */
interface Bucket {
  contacts: Contact[];
  /** Contacts that do not fit into the bucket (Kademlia's replacement cache), newest last. */
  waiting: Contact[];
}

/** A node's routing table: many contacts near it, and some at each greater distance. */
export class RoutingTable {
  readonly #self: Identifier;
  readonly #bucketSize: number;
  readonly #buckets: Map<number, Bucket> = new Map();
  #all: readonly Contact[] | undefined;
  /** Counts contacts that were added or removed. */
  changes = 0;
  #changed: Identifier[] = [];

  constructor(self: Identifier, size: number) {
    this.#self = self;
    this.#bucketSize = size;
  }

  /**
   * Call for every message from a node. If the node's bucket is full, returns the least recently seen contact, which the caller
   * must check. If that contact does not reply, the new node replaces it. Nodes that have been up for a long time are likely to
   * stay up.
   */
  heard(contact: Contact): Contact | undefined {
    const bucket = this.#bucketOf(contact.id);
    const others = bucket.contacts.filter(({ node }) => node !== contact.node);
    if (others.length < this.#bucketSize) {
      if (others.length === bucket.contacts.length) this.#change(contact);
      bucket.contacts = [...others, contact];
      this.#all = undefined;
      return undefined;
    }
    const waiting = bucket.waiting.filter(({ node }) => node !== contact.node);
    const isNews = waiting.length === bucket.waiting.length;
    bucket.waiting = [...waiting, contact].slice(-this.#bucketSize);
    return isNews ? others[0] : undefined;
  }

  /** The contact that `heard` last got for a node, if the node is in the table. */
  get({ id, node }: Contact): Contact | undefined {
    return this.#bucketOf(id).contacts.find((contact) => contact.node === node);
  }

  /** Removes a node that does not reply. */
  silent({ id, node }: Contact): void {
    const bucket = this.#bucketOf(id);
    const isOther = (contact: Contact): boolean => contact.node !== node;
    bucket.waiting = bucket.waiting.filter(isOther);
    const left = bucket.contacts.filter(isOther);
    if (left.length === bucket.contacts.length) return;
    const next = bucket.waiting.pop();
    bucket.contacts = next ? [next, ...left] : left;
    this.#all = undefined;
    this.#change({ id });
    if (next) this.#change(next);
  }

  #change({ id }: Pick<Contact, "id">): void {
    this.changes++;
    this.#changed.push(id);
  }

  /** Identifiers of the contacts that were added or removed since the last call. */
  changed(): readonly Identifier[] {
    const changed = this.#changed;
    this.#changed = [];
    return changed;
  }

  get size(): number {
    return this.contacts.length;
  }

  get contacts(): readonly Contact[] {
    this.#all ??= [...this.#buckets.values()].flatMap(({ contacts }) => contacts);
    return this.#all;
  }

  /** The contacts nearest to an identifier, nearest first. */
  nearest(id: Identifier, count: number, willDo?: (contact: Contact) => boolean): readonly Contact[] {
    const chosen: { readonly far: number; readonly contact: Contact }[] = [];
    for (const contact of this.contacts) {
      const far = xor(contact.id, id);
      if (chosen.length === count && far >= chosen[count - 1]!.far) continue;
      if (willDo && !willDo(contact)) continue;
      if (chosen.length === count) chosen.pop();
      const at = chosen.findIndex((one) => one.far > far);
      chosen.splice(at < 0 ? chosen.length : at, 0, { far, contact });
    }
    return chosen.map(({ contact }) => contact);
  }

  #bucketOf(id: Identifier): Bucket {
    const bit = Math.floor(Math.log2(xor(id, this.#self)));
    const bucket = this.#buckets.get(bit) ?? { contacts: [], waiting: [] };
    this.#buckets.set(bit, bucket);
    return bucket;
  }
}

export function nearestFirst(contacts: readonly Contact[], id: Identifier): readonly Contact[] {
  return contacts.toSorted((one, other) => xor(one.id, id) - xor(other.id, id));
}
