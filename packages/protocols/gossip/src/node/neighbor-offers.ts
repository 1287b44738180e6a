// Lets the maps of a host find the neighbors of its membership. A program with only a map does not load the membership.
import type { Host, Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { listOf, type Peers } from "../core/peers.ts";

/** What a running membership tells the maps of its host. No list includes the host itself. */
export interface NeighborOffer {
  /** `undefined` while the membership uses all members. */
  neighbors(): readonly NodeId[] | undefined;
  alive(): readonly NodeId[];
}

/** The key is the host's random stream, because wrappers of a host share it. */
const offersByHost: WeakMap<Random, Set<NeighborOffer>> = new WeakMap();

/** The offer lasts until `closed` aborts. */
export function offerNeighbors({ random }: Host, offer: NeighborOffer, closed: AbortSignal): void {
  const offers = offersByHost.get(random) ?? new Set<NeighborOffer>();
  offersByHost.set(random, offers.add(offer));
  closed.addEventListener("abort", () => offers.delete(offer));
}

/** The neighbors in a membership of this host whose live members are exactly `peers`. Empty if there is none. O(peers). */
export function neighborsAmong({ id, random }: Host, peers: Peers): readonly NodeId[] {
  for (const offer of offersByHost.get(random) ?? []) {
    const neighbors = offer.neighbors();
    if (neighbors === undefined) continue;
    const others = new Set(listOf(peers));
    others.delete(id);
    const alive = offer.alive();
    // A neighbor that has failed too often is probed, but is not among the live members.
    if (alive.length === others.size && alive.every((member) => others.has(member)))
      return neighbors.filter((neighbor) => others.has(neighbor));
  }
  return [];
}
