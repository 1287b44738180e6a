import type { Contact, Hop } from "../../gen/dht.ts";
import { distance, type Identifier, isBetween, isUpTo } from "../identifiers.ts";
import type { Pointers } from "./pointers.ts";

/** Number of contacts in a reply. If the nearest has failed, the caller tries the next one instead of starting again. */
const contactsMax = 3;

/**
 * A member's reply to a lookup: its successor list if the identifier lies before its first successor, otherwise the nearest nodes
 * that it knows.
 */
export function hopTowards(id: Identifier, own: Pointers, fingers: Iterable<Contact>, bits: number): Hop {
  const { self, successors } = own;
  if (isUpTo(id, self.id, successors[0]!.id)) return { member: true, found: true, contacts: [...successors] };
  const known = new Map<Identifier, Contact>();
  // Successors are refreshed more often than fingers, so their addresses win.
  for (const contact of [...fingers, ...successors])
    if (contact.node !== "" && isBetween(contact.id, self.id, id)) known.set(contact.id, contact);
  const contacts = [...known.values()].sort((one, other) => left(one, id, bits) - left(other, id, bits));
  return { member: true, found: false, contacts: contacts.slice(0, contactsMax) };
}

function left(from: Contact, id: Identifier, bits: number): number {
  return distance(from.id, id, bits);
}

/** Maximum number of nodes that a lookup asks. Otherwise wrong pointers could keep it running. */
const hopsMax = 64;

/** An iterative lookup: the caller asks each node itself, so it notices nodes that do not reply. */
export class Lookup {
  readonly id: Identifier;
  readonly #bits: number;
  /** The nodes that replied, in order. */
  readonly path: Contact[] = [];
  /** The successors of the identifier, as reported by the last node on the path. The first is the owner. */
  owners: readonly Contact[] | undefined;
  /** Known nodes that have not been asked yet, the nearest to the identifier last. */
  #ahead: readonly Contact[] = [];
  readonly #asked = new Set<Identifier>();

  constructor(id: Identifier, bits: number, from: readonly Contact[]) {
    this.id = id;
    this.#bits = bits;
    this.#add(from);
  }

  next(): Contact | undefined {
    const nearest = this.#ahead.at(-1);
    if (nearest === undefined || this.#asked.size === hopsMax) return undefined;
    this.#ahead = this.#ahead.slice(0, -1);
    this.#asked.add(nearest.id);
    return nearest;
  }

  heard(asked: Contact, hop: Hop): void {
    if (!hop.member) return;
    this.path.push(asked);
    if (hop.found) this.owners = hop.contacts;
    // Accept only nodes nearer than the node that reports them, so that a lookup cannot go in circles.
    else this.#add(hop.contacts.slice(0, contactsMax).filter(({ id }) => isBetween(id, asked.id, this.id)));
  }

  #add(contacts: readonly Contact[]): void {
    const news = contacts.filter(({ id, node }) => node !== "" && !this.#asked.has(id));
    const all = new Map([...this.#ahead, ...news].map((contact) => [contact.id, contact]));
    this.#ahead = [...all.values()].sort(
      (one, other) => left(other, this.id, this.#bits) - left(one, this.id, this.#bits),
    );
  }
}
