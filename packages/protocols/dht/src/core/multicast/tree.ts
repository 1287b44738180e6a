import type { NodeId } from "@coterie/ports";
import type { Contact } from "../../gen/dht.ts";
import { after, distance, type Identifier, identifierBits, isBetween } from "../identifiers.ts";
import type { KnownRing } from "../known-ring.ts";

/** The delay of a message to another node, in any unit. */
export type Delay = (node: NodeId) => number;

/** Any node in a finger's range can be the finger. The one with the lowest delay among this many nodes is chosen. */
const candidatesMax = 16;

/**
 * The parent of a node in a group's tree: the next hop of a Chord lookup for the group's identifier. The root is the owner of the
 * identifier; it has no parent. Each hop except the last comes closer to the identifier from below, so there are no loops. With
 * `delay`, the node with the lowest delay is chosen among the possible fingers.
 */
export function parentOf(
  self: Contact,
  group: Identifier,
  ring: KnownRing,
  delay?: Delay,
): NodeId | undefined {
  const [root] = ring.successors(group, 1);
  if (root === undefined || root.node === self.node) return undefined;
  const left = distance(self.id, group) || 2 ** identifierBits;
  for (let i = Math.min(identifierBits - 1, Math.floor(Math.log2(left))); i >= 0; i--) {
    const finger = fingerOf(self.id, i, ring, delay);
    if (isBetween(finger.id, self.id, group)) return finger.node;
  }
  return root.node;
}

/** Whether a node is at most half as far as another. Equal delays, such as two zeros, do not count. */
export function isMuchNearer(node: NodeId, other: NodeId, delay?: Delay): boolean {
  if (delay === undefined || node === other) return false;
  const [near, far] = [delay(node), delay(other)];
  return near < far && near <= far / 2;
}

/** The first node at or after self + 2^i, or the one with the lowest delay among the first ones before self + 2^(i + 1). */
function fingerOf(self: Identifier, i: number, ring: KnownRing, delay: Delay | undefined): Contact {
  const start = after(self, 2 ** i);
  if (delay === undefined) return ring.successors(start, 1)[0]!;
  const [first, ...others] = ring.successors(start, candidatesMax);
  const within = others.filter(({ id }) => distance(start, id) < 2 ** i);
  return within.reduce((best, one) => (delay(one.node) < delay(best.node) ? one : best), first!);
}
