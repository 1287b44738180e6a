import type { KnownStatus, ListedProblem } from "./problem.ts";

/** Says when the loss of one zone would stop the cluster, or when that is unknown. Empty if no node names a zone. */
export function zoneProblems({ zones = [], members }: KnownStatus): ListedProblem[] {
  if (zones.length === 0) return [];
  const alive = members.filter(({ state }) => state === "alive");
  const voters = members.filter(({ votes }) => votes);
  const up = voters.filter(({ state }) => state === "alive" || state === "suspect");
  // The cluster has stopped already, which other problems say.
  if (up.length * 2 <= voters.length) return [];
  const critical = zones.flatMap(({ name, isCritical }) => (isCritical ? [name] : []));
  const unnamed = alive.flatMap(({ id, votes, zone }) => (votes && zone === undefined ? [id] : []));
  const advice =
    up.length < voters.length
      ? "Start the voters that are down."
      : new Set(alive.flatMap(({ zone }) => zone ?? [])).size < 3
        ? "Run nodes in at least three zones."
        : "If this lasts, check that the option voters is at least 3, and that each zone has a node with a disk.";
  const texts = [
    critical.length > 0 && `The loss of zone ${critical.join(" or ")} would stop the cluster. ${advice}`,
    unnamed.length > 0 &&
      `The zone of ${unnamed.join(", ")} is unknown, so the loss of one zone may stop the cluster. Set COTERIE_ZONE on every node.`,
  ];
  return texts.flatMap((text) => (text ? [{ kind: "zone", about: "cluster", text, isMinor: true }] : []));
}
