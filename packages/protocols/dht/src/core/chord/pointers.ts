import type { Contact } from "../../gen/dht.ts";
import { after, isBetween } from "../identifiers.ts";

/**
 * A member's neighbours on a Chord ring, and the rules by which they change. These are the rules that Zave proved ("Reasoning
 * about Identifier Spaces: How to Make Chord Correct", 2017). The rules in the original Chord papers can break the ring. Each
 * rule reads one other node and changes this node's pointers atomically.
 *
 * The rules keep two invariants: every member has a live successor, and there is exactly one ring, in order. They hold under
 * two conditions. No failure leaves a member without a live successor, and there are always r + 1 members that no successor
 * list skips, where r is the length of the lists.
 */
export interface Pointers {
  readonly self: Contact;
  readonly predecessor: Contact;
  /** Nearest first. All members have lists of the same length. */
  readonly successors: readonly Contact[];
}

/** An unused entry of a successor list. It has no node, so it counts as dead when it is asked. */
export function unusedEntry(id: number): Contact {
  return { id, node: "", address: "" };
}

/** Join: adopts the pointers that one member returned. That member becomes the predecessor. */
export function joined(self: Contact, behind: Contact, successors: readonly Contact[]): Pointers {
  return { self, predecessor: behind, successors };
}

/** Stabilize, if the successor is alive: adopts its successor list, shifted by one. */
export function following(own: Pointers, successor: Contact, successors: readonly Contact[]): Pointers {
  return { ...own, successors: [successor, ...successors.slice(0, -1)] };
}

/** Stabilize, if the successor is dead: removes it from the list, whose length stays the same. */
export function withoutSuccessor(own: Pointers, bits: number): Pointers {
  const { id } = own.successors.at(-1)!;
  return { ...own, successors: [...own.successors.slice(1), unusedEntry(after(id, 1, bits))] };
}

/** Whether the successor's predecessor is a nearer successor. That node must reply before it is used. */
export function isNearer(own: Pointers, candidate: Contact): boolean {
  return isBetween(candidate.id, own.self.id, own.successors[0]!.id);
}

/** Rectify: whether a node that claims to precede this node is closer than the current predecessor. */
export function isCloser(own: Pointers, candidate: Contact): boolean {
  return isBetween(candidate.id, own.predecessor.id, own.self.id);
}

/** Rectify: replaces the predecessor, because the new one is closer or the old one did not reply. */
export function rectified(own: Pointers, predecessor: Contact): Pointers {
  return { ...own, predecessor };
}
