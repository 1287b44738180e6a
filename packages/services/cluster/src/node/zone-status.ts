import type { NodeId } from "@coterie/host";
import type { ClusterMember, ClusterStatus, ZoneStatus } from "../cluster.ts";
import { needsZone } from "../core/zones.ts";

/** The zones that the members name, in the order of their names. */
export function zonesOf(members: readonly ClusterMember[], groups: ClusterStatus["groups"]): ZoneStatus[] {
  const byId = new Map(members.map((member) => [member.id, member]));
  const zoneOf = (id: NodeId): string | undefined => byId.get(id)?.zone;
  const isUp = (id: NodeId): boolean => ["alive", "suspect"].includes(byId.get(id)?.state ?? "");
  const names = [...new Set(members.flatMap(({ zone }) => zone ?? []))].sort();
  return names.map((name) => ({
    name,
    nodes: members.flatMap(({ id, zone }) => (zone === name ? [id] : [])).sort(),
    isCritical: Object.values(groups).some(({ voters }) => needsZone(name, voters, isUp, zoneOf)),
  }));
}
