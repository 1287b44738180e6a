import type { Contact, Hop } from "../../gen/dht.ts";
import { after, type Identifier } from "../identifiers.ts";
import { Fingers } from "./fingers.ts";
import type { Pointers } from "./pointers.ts";
import { hopTowards, Lookup } from "./routing.ts";

export interface ChordLookupsParts {
  readonly self: Contact;
  readonly bits: number;
  /** Asks a node for the predecessor of an identifier. The result is undefined if the node does not reply. */
  readonly ask: (
    contact: Contact,
    id: Identifier,
    now: number,
    settle: (hop: Hop | undefined, now: number) => void,
  ) => void;
}

type Ended = (lookup: Lookup, now: number) => void;

/** Runs a member's lookups, and maintains the fingers that shorten them. */
export class ChordLookups {
  readonly #parts: ChordLookupsParts;
  readonly fingers: Fingers;

  constructor(parts: ChordLookupsParts) {
    this.#parts = parts;
    this.fingers = new Fingers(parts.self.id, parts.bits);
  }

  /** The reply to a lookup request. */
  hop(id: Identifier, pointers: Pointers | undefined): Hop {
    if (pointers === undefined) return { member: false, found: false, contacts: [] };
    return hopTowards(id, pointers, this.fingers, this.#parts.bits);
  }

  /** Looks up an identifier, starting at this node. */
  find(id: Identifier, pointers: Pointers, now: number, ended: Ended): void {
    const lookup = new Lookup(id, this.#parts.bits, []);
    lookup.heard(this.#parts.self, this.hop(id, pointers));
    this.#walk(lookup, now, ended);
  }

  /** Looks up an identifier through other nodes, because this node is not a member or needs their view. */
  findThrough(entryPoints: readonly Contact[], id: Identifier, now: number, ended: Ended): void {
    this.#walk(new Lookup(id, this.#parts.bits, entryPoints), now, ended);
  }

  /** Refreshes one finger, a different one each time. */
  fix(pointers: Pointers, now: number): void {
    const index = this.fingers.next(pointers.successors.at(-1)!);
    this.find(this.fingers.start(index), pointers, now, ({ owners }) => {
      if (owners?.[0]) this.fingers.set(index, owners[0]);
    });
  }

  /** The identifier after this node's. */
  get next(): Identifier {
    return after(this.#parts.self.id, 1, this.#parts.bits);
  }

  #walk(lookup: Lookup, now: number, ended: Ended): void {
    const next = lookup.owners ? undefined : lookup.next();
    if (next === undefined) return ended(lookup, now);
    this.#parts.ask(next, lookup.id, now, (hop, then) => {
      if (hop) lookup.heard(next, hop);
      else this.fingers.forget(next);
      this.#walk(lookup, then, ended);
    });
  }
}
