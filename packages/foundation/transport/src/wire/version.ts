import type { NodeId } from "@coterie/ports";
import type { RefusedPeer } from "../refused-peers.ts";

/** The version of the wire format, which each Hello and each answer names. A peer with a higher one can speak this one too. */
export const wireVersion = 3;

/** Coterie 1.x has the versions below this one. */
const oldestAdmitted = 3;

/** The refusal of a peer that has named this version, or undefined. Its text is the same for both directions and both ends. */
export function refusalOfVersion(wire: number, peer: NodeId, address: string): RefusedPeer | undefined {
  if (wire >= oldestAdmitted) return undefined;
  const reason = `"${peer}" runs Coterie 1.x, which cannot run together with 2.0 or later. Stop all nodes of 1.x, and upgrade them. See "From 1.x" in the manual's page on upgrades`;
  return { peer, address, reason, by: "here", isOutdated: true };
}
