import {
  GroupStateError as AnyGroupStateError,
  type Configuration,
  Members,
  type Protocol,
  reachedByQuorum,
  tally,
} from "@coterie/log-engine";
import { GroupDisk, groupsFolder, inStoredGroup, SharedJournal } from "@coterie/log-engine/internal";
import type { Disk, NodeId } from "@coterie/ports";
import { type QuorumRecoveryReport, recover } from "./recover-quorum.ts";

/** How to recover a host's groups after other hosts have failed for good. */
export interface GroupsRecovery {
  /** The node that the folder belongs to. */
  readonly id: NodeId;
  /** The surviving hosts, including this host. Default: only this host. */
  readonly survivors?: readonly NodeId[] | undefined;
  /** The groups to check. Default: all groups that this host has data for. */
  readonly groups?: readonly string[] | undefined;
  /** As for `recoverQuorum`: without `acceptLoss`, nothing is changed. */
  readonly acceptLoss?: boolean | undefined;
}

/** What the recovery found and did in each group. */
export interface GroupsRecoveryReport {
  /** Groups that had lost their majority. Their surviving members decide from now on. */
  readonly lost: ReadonlyMap<string, QuorumRecoveryReport>;
  /** Groups in which the survivors still are a majority. These groups are not changed. */
  readonly whole: readonly string[];
  /** Groups that cannot be recovered from this host, with the reason: for example, the host is a witness or not a member. */
  readonly refused: ReadonlyMap<string, AnyGroupStateError>;
}

/** The implementation of each protocol's `recoverGroups`. */
export async function recoverGroups(
  protocol: Protocol,
  disk: Disk,
  { id, survivors = [id], groups, acceptLoss }: GroupsRecovery,
): Promise<GroupsRecoveryReport> {
  const { GroupStateError, OptionError } = protocol.errors;
  if (!survivors.includes(id))
    throw new OptionError(`survivors (${survivors.join(", ")}) must name this host, ${id}.`);
  const folder = groupsFolder(protocol);
  if ((await disk.list(`${folder}/journal`)).length === 0)
    throw new GroupStateError("There are no groups of createRaftGroups in this folder: is it the right one?");
  const lost = new Map<string, QuorumRecoveryReport>();
  const whole: string[] = [];
  const refused = new Map<string, AnyGroupStateError>();
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure ??= error;
  };
  {
    const host = { disk, epoch: 0, reach: () => {}, fail };
    await using journal = await SharedJournal.open(host, { protocol, ...sizes });
    const stored = new Set(journal.groups);
    for (const group of groups ?? stored) {
      if (!stored.has(group)) throw new GroupStateError(`There is no group ${group} in this folder.`);
      const open = journal.opener(group, () => {});
      try {
        await inStoredGroup(new GroupDisk(disk, folder), protocol, group, open, async (found) => {
          if (canDecide(found.members, survivors)) return void whole.push(group);
          const voters = votersOf(found.members, id, survivors);
          lost.set(group, await recover(protocol, found, { group, id, voters, acceptLoss }));
        });
      } catch (error) {
        if (!(error instanceof AnyGroupStateError)) throw error;
        refused.set(group, error);
      }
    }
  }
  if (failure) throw failure;
  return { lost, whole, refused };
}

/** Journal sizes for a few small records per group. */
const sizes = { segmentBytes: 16_777_216, recordBytesMax: 1_048_576, bytesMax: Number.POSITIVE_INFINITY };

/** Whether the survivors can both elect a leader and commit entries. With a commit quorum, either may need more voters. */
function canDecide(configuration: Configuration, survivors: readonly NodeId[]): boolean {
  const members = new Members(0, configuration);
  const canCommit = reachedByQuorum(members, (id) => Number(survivors.includes(id))) > 0;
  return canCommit && tally(members, new Map(survivors.map((id) => [id, true]))) === "won";
}

/** The new voters: this host, and the survivors that were voters and hold commands. */
function votersOf(
  { voters, outgoing }: Configuration,
  id: NodeId,
  survivors: readonly NodeId[],
): readonly NodeId[] {
  const full = [...voters, ...outgoing].filter(({ witness }) => !witness).map((member) => member.id);
  return [...new Set([id, ...full.filter((voter) => survivors.includes(voter))])];
}
