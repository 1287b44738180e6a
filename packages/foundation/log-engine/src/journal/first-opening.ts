import type { Disk, NodeId } from "@coterie/ports";
import type { Bootstrap, Configuration, SnapshotMeta } from "../gen/log.ts";
import { groupsFolder, type Protocol } from "../protocol.ts";
import { protocolNames } from "./other-protocols.ts";

// `beginFrom` stores a snapshot, and no journal. These checks compare a group's first opening with that snapshot.

/** The error for a first opening with other voters than this host, if the snapshot would let this host decide alone. */
export function unfitVoters(
  id: NodeId,
  { errors }: Protocol,
  { group, configuration }: Bootstrap,
  meta: SnapshotMeta | undefined,
): Error | undefined {
  const names = (members?: Configuration): string => JSON.stringify(members?.voters.map((voter) => voter.id));
  const [alone, given] = [JSON.stringify([id]), names(configuration)];
  if (meta?.configurationIndex !== 0 || names(meta.configuration) !== alone || given === alone)
    return undefined;
  return new errors.GroupStateError(
    `Group ${group} begins from a copy on this host, so its first start needs voters: ${alone}, not ${given}. Call beginFrom on one host only, because each call begins a separate group. Start the other hosts with empty folders and voters: [], and call addVoter for them.`,
  );
}

/** Throws `GroupStateError` if a new, empty group with its own journal would overlook a copy that is stored under its name. */
export async function refuseCopyElsewhere(
  disk: Disk,
  { name: own, errors }: Protocol,
  group: string,
): Promise<void> {
  for (const name of protocolNames) {
    const create = `create${name[0]!.toUpperCase()}${name.slice(1)}`;
    const roots = { [create]: name, [`${create}Groups`]: `${groupsFolder({ name })}/${name}` };
    for (const [creator, root] of Object.entries(roots))
      if (root !== own && (await disk.list(`${root}/${group}/snapshots`)).length > 0)
        throw new errors.GroupStateError(
          `Group ${group} would start without the copy in ${root}/${group} on this node's disk. Open it with ${creator}, or give the new group another name.`,
        );
  }
}
