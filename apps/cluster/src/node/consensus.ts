import type { Host } from "@coterie/host";
import type { ConsensusHandle } from "@coterie/log-engine";
import * as paxos from "@coterie/paxos";
import * as raft from "@coterie/raft";
import type { Disk } from "@coterie/storage";
import type { Query, Result } from "@coterie/store/internal/face";
import { type ConsensusName, consensusNames } from "../consensus.ts";
import { OtherConsensusError } from "../errors.ts";
import type { Command, Outcome } from "../gen/store.ts";

/** The group that stores the keys, or the first of several such groups. Its members are the members of the cluster. */
export const groupName = "kv";

/** The names that `@coterie/store` gives to the groups that share the keys. */
export const keyGroup = (index: number): string => (index === 0 ? groupName : `${groupName}-${index}`);

/** The inverse of `keyGroup`; 0 for any other group. */
export const keyGroupIndex = (group: string): number =>
  group.startsWith(`${groupName}-`) ? Number(group.slice(groupName.length + 1)) : 0;

/** The group that stores the locks. A node that was started with `--no-locks` does not have this group. */
export const locksGroupName = "locks";

/** Five heartbeats in an election timeout, not the default of ten: heartbeats are most of the work of an idle node. */
export const heartbeatIntervalMs = 200;

/** The log of the first group, with the commands that only this app has. */
export type StoreLog = ConsensusHandle<Command, Outcome, Query, Result>;

/** The functions of each consensus protocol. */
export const protocols = {
  raft: {
    open: raft.createRaft,
    openGroups: raft.createRaftGroups,
    recoverQuorum: raft.recoverQuorum,
    recoverGroups: raft.recoverGroups,
  },
  paxos: {
    open: paxos.createPaxos,
    openGroups: paxos.createPaxosGroups,
    recoverQuorum: paxos.recoverQuorum,
    recoverGroups: paxos.recoverGroups,
  },
} as const;

export type OpenLog = (typeof protocols)[ConsensusName]["open"];

/** The path of a group in a node's folder. The channel between the group's members has the same name. */
export const placeOf = (consensus: ConsensusName, group: string = groupName): string =>
  `${consensus}/${group}`;

/** The protocol that has written a node's folder; undefined for a new folder. */
export async function storedConsensus(disk: Disk): Promise<ConsensusName | undefined> {
  for (const name of consensusNames)
    if ((await disk.list(`${placeOf(name)}/journal`)).length > 0) return name;
  return undefined;
}

/** Throws `OtherConsensusError` if another protocol has written the folder, because the node would ignore its data. */
export async function checkStored(
  { disk }: Host,
  consensus: ConsensusName,
  directory: string,
): Promise<void> {
  const stored = (await storedConsensus(disk)) ?? consensus;
  if (stored !== consensus) throw new OtherConsensusError(directory, stored, consensus);
}
