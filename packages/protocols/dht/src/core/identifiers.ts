import { murmur3 } from "@coterie/hashing";
import type { Span } from "../gen/dht.ts";

/**
 * A position on the identifier circle: an integer below 2^bits. Every key and every node has one. A key belongs to the first
 * node at or after the key's position.
 */
export type Identifier = number;

/** Sums of two 52-bit identifiers are exact in a double. 10,000 nodes have a collision with probability 1 in 90 million. */
export const identifierBits = 52;

/** The identifier of a key or node name. The hash has no secret key, so a client can find names for any position. */
export function identifierOf(name: string, bits: number = identifierBits): Identifier {
  const high = murmur3.string!(name, 0) % 2 ** 26;
  const low = murmur3.string!(name, 0x9e3779b9) % 2 ** 26;
  return Math.floor((high * 2 ** 26 + low) / 2 ** (identifierBits - bits));
}

/** Whether `id` lies in (after, upTo] on the circle. If both are equal, the range is the whole circle. */
export function isUpTo(id: Identifier, after: Identifier, upTo: Identifier): boolean {
  return after < upTo ? after < id && id <= upTo : after < id || id <= upTo;
}

/** Whether `id` lies in (after, before) on the circle. If both are equal, the range is everything except that identifier. */
export function isBetween(id: Identifier, after: Identifier, before: Identifier): boolean {
  return id !== before && isUpTo(id, after, before);
}

/** The distance from one identifier up to another, around the circle. */
export function distance(from: Identifier, to: Identifier, bits: number = identifierBits): number {
  return to >= from ? to - from : to - from + 2 ** bits;
}

const half = 2 ** 26;

/** Kademlia's distance: the XOR of two identifiers. */
export function xor(one: Identifier, other: Identifier): number {
  const high = Math.floor(one / half) ^ Math.floor(other / half);
  return high * half + ((one % half) ^ (other % half));
}

/** The identifier that follows another one at a given distance. */
export function after(id: Identifier, by: number, bits: number = identifierBits): Identifier {
  return (id + by) % 2 ** bits;
}

/** Splits (after, upTo] into spans that do not wrap around: one, or two if the range contains zero. */
export function straight(after: Identifier, upTo: Identifier): readonly Span[] {
  const [from, to] = [after + 1, upTo + 1];
  const end = 2 ** identifierBits;
  if (after < upTo) return [{ from, to }];
  return from === end
    ? [{ from: 0, to }]
    : [
        { from, to: end },
        { from: 0, to },
      ];
}

/** A span as (after, upTo]. */
export function boundsOf({ from, to }: Span): { readonly after: Identifier; readonly upTo: Identifier } {
  return { after: (from || 2 ** identifierBits) - 1, upTo: to - 1 };
}
