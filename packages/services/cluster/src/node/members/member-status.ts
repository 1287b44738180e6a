import type { Membership } from "@coterie/gossip";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ClusterMember, ClusterStatus, ZoneStatus } from "../../cluster.ts";
import type { GroupMembers } from "../../core/next-change.ts";
import { needsZone } from "../../core/zones.ts";
import { offerOf, releaseOf } from "../../peers/metadata.ts";
import { problemsOf } from "../../problems/problem-watch.ts";
import { pressureText } from "../quota/quota-texts.ts";

/** This node, the members of the record's group, and the other nodes that are up. */
export function membersOf(
  host: Host,
  membership: Membership,
  { voters, learners }: GroupMembers,
  isLeaving: (id: NodeId) => boolean,
): ClusterMember[] {
  const ids = new Set([host.id, ...membership.alive().map(({ id }) => id), ...voters, ...learners]);
  return [...ids].map((id) => {
    const member = membership.member(id);
    const { address = "", state = "failed", metadata = {} } = member ?? {};
    const reported = id === host.id ? (host.health?.problems ?? []) : problemsOf(metadata);
    // If most disks are almost full, their nodes report no problem, because they must stay ready for reads and deletes.
    const pressure = (state === "alive" && offerOf(member)?.pressure) || "none";
    const problems = reported.length === 0 && pressure !== "none" ? [pressureText(id, pressure)] : reported;
    const release = releaseOf(member)?.name;
    return {
      id,
      address,
      state,
      votes: voters.includes(id),
      version: metadata.version ?? "",
      ...(release && { release }),
      ...(metadata.zone && { zone: metadata.zone }),
      isLeaving: isLeaving(id),
      ...(problems.length > 0 && { problems }),
    };
  });
}

export function memberMetrics({ members, zones = [] }: ClusterStatus): Record<string, number> {
  const up = members.filter(({ state }) => state === "alive" || state === "suspect");
  const votersOf = (some: readonly ClusterMember[]): number => some.filter(({ votes }) => votes).length;
  return {
    cluster_nodes_with_problems: up.filter(({ problems }) => problems !== undefined).length,
    cluster_voters: votersOf(members),
    cluster_voters_up: votersOf(up),
    cluster_spares_up: up.filter(({ votes, isLeaving }) => !votes && !isLeaving).length,
    cluster_zones: zones.length,
    cluster_zones_critical: zones.filter(({ isCritical }) => isCritical).length,
  };
}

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
