// What nodes tell each other about themselves through gossip.
import type { Member, Membership } from "@coterie/gossip";
import { StoppedError } from "@coterie/node-kit";
import type { Pressure } from "../core/disk-budget.ts";
import type { Capacity, Offer, Space } from "../core/quota.ts";
import type { Release } from "../core/release.ts";

/** The number of a member's current process. Unlike the host's epoch, it does not begin again with an empty disk. */
export const processOf = (member: Member | undefined): number => Number(member?.metadata.epoch ?? 0);

/** Whether a member keeps its data when it stops. Undefined until the member has published its metadata. */
export function hasDisk(member: Member | undefined): boolean | undefined {
  if (member?.metadata.disk === "none") return false;
  return member?.metadata.epoch === undefined ? undefined : true;
}

/** Replaces this node's metadata. Timers call this, and may do so after the node has left or failed. */
export function publish(membership: Membership, metadata: Member["metadata"]): void {
  try {
    membership.update(metadata);
  } catch (error) {
    if (!(error instanceof StoppedError)) throw error;
  }
}

/** Tells the other nodes that this node has no disk. */
export function publishNoDisk(membership: Membership): void {
  membership.update({ ...membership.self.metadata, disk: "none" });
}

/** Tells the other nodes in which zone this node runs. */
export function publishZone(membership: Membership, zone: string): void {
  membership.update({ ...membership.self.metadata, zone });
}

export const releaseField = ({ latest, name }: Release): string => `${latest} ${name}`;

/** Undefined until the member has published its metadata. */
export function releaseOf(member: Member | undefined): Pick<Release, "name" | "latest"> | undefined {
  const [latest, name] = member?.metadata.coterie?.split(" ") ?? [];
  return name === undefined ? undefined : { name, latest: Number(latest) };
}

export const reportsLoss = (member: Member | undefined, group: string): boolean =>
  (member?.metadata.lost ?? "").split(" ").includes(group);

export const isUp = (member: Member | undefined): boolean =>
  member?.state === "alive" || member?.state === "suspect";

/** An offer as fields of a member's metadata. */
export function offerFields({ store, queues, quotaBytes }: Capacity, pressure: Pressure): Member["metadata"] {
  const capacity = [store.kind, store.bytes, queues.kind, queues.bytes, quotaBytes ?? []].flat().join(" ");
  return { capacity, pressure };
}

/** Undefined until the member has published its capacity. */
export function offerOf(member: Member | undefined): Offer | undefined {
  const [storeKind, storeBytes, queuesKind, queuesBytes, quotaBytes] =
    member?.metadata.capacity?.split(" ") ?? [];
  if (queuesBytes === undefined) return undefined;
  return {
    store: { kind: storeKind as Space["kind"], bytes: Number(storeBytes) },
    queues: { kind: queuesKind as Space["kind"], bytes: Number(queuesBytes) },
    quotaBytes: quotaBytes === undefined ? undefined : Number(quotaBytes),
    pressure: member!.metadata.pressure as Pressure,
  };
}
