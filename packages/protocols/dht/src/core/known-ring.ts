import type { NodeId } from "@coterie/ports";
import { firstWhere } from "@coterie/state-machine";
import type { Contact } from "../gen/dht.ts";
import { type Identifier, identifierOf } from "./identifiers.ts";

/** One of a node's positions on the ring. */
export function placed(node: NodeId, place = 0): Contact {
  return { id: identifierOf(`${node}/${place}`), node, address: "" };
}

/** A ring whose members are all known, so that pointers and owners can be computed. */
export class KnownRing {
  /** Sorted by identifier. */
  readonly members: readonly Contact[];

  constructor(members: readonly Contact[], isInOrder = false) {
    this.members = isInOrder ? members : members.toSorted((one, other) => one.id - other.id);
  }

  /** Gives each node several positions on the ring. More positions distribute keys more evenly. */
  static of(nodes: readonly NodeId[], places: number): KnownRing {
    const contacts = nodes.flatMap((node) => Array.from({ length: places }, (_, i) => placed(node, i)));
    return new KnownRing(contacts);
  }

  /** The ring with some positions added and removed. Unchanged parts are copied as a whole, because rings may be large. */
  changed(gone: KnownRing, come: KnownRing): KnownRing {
    const changes = [
      ...come.members.map((contact) => ({ id: contact.id, at: this.#indexOf(contact.id), come: [contact] })),
      ...gone.members.map((contact) => ({ id: contact.id, at: this.#placeOf(contact), come: [] })),
    ].sort((one, other) => one.at - other.at || one.id - other.id);
    const pieces: (readonly Contact[])[] = [];
    let from = 0;
    for (const { at, come } of changes) {
      pieces.push(this.members.slice(from, at), come);
      from = Math.max(from, come.length > 0 ? at : at + 1);
    }
    pieces.push(this.members.slice(from));
    // A call has room for only so many arguments.
    let contacts: Contact[] = [];
    for (let i = 0; i < pieces.length; i += 10_000)
      contacts = contacts.concat(...pieces.slice(i, i + 10_000));
    return new KnownRing(contacts, true);
  }

  /** The first `count` nodes at or after an identifier, nearest first. */
  successors(id: Identifier, count: number): readonly Contact[] {
    const { members } = this;
    const first = this.#indexOf(id);
    return Array.from(
      { length: Math.min(count, members.length) },
      (_, i) => members[(first + i) % members.length]!,
    );
  }

  /** The first node at or after an identifier that meets a condition. */
  first(id: Identifier, willDo: (node: NodeId) => boolean): NodeId | undefined {
    const { members } = this;
    for (let i = 0, at = this.#indexOf(id); i < members.length; i++, at++) {
      const { node } = members[at % members.length]!;
      if (willDo(node)) return node;
    }
    return undefined;
  }

  predecessor(id: Identifier): Contact {
    return this.members.at(this.#indexOf(id) - 1)!;
  }

  /** The index of a member. Two members may have the same identifier. */
  #placeOf({ id, node }: Contact): number {
    let at = this.#indexOf(id);
    while (this.members[at]!.node !== node) at++;
    return at;
  }

  /** The number of members below an identifier. O(log n). */
  #indexOf(id: Identifier): number {
    return firstWhere(0, this.members.length, (at) => this.members[at]!.id >= id);
  }
}
