import {
  Checks,
  Configuration,
  EntryKind,
  type JournalRecord,
  type Protocol,
  type RecoveredLog,
} from "@coterie/log-engine";
import { anyFolder, groupsFolder, inStoredGroup, type StoredGroup } from "@coterie/log-engine/internal";
import type { Disk, NodeId } from "@coterie/ports";
import { openJournal } from "@coterie/storage";
import { withoutRecovery, withRecovery } from "../../core/fingerprint.ts";
import { plainFolder } from "../../core/folders/folder-state.ts";
import { storedVoteIn } from "../../core/replication-state.ts";
import { HardState } from "../../gen/leader.ts";
import { folderOfBirth, groupIdIn } from "../../legacy/birth.ts";

/** How to recover a group from one surviving node after its majority has failed for good. */
export interface QuorumRecovery {
  /** The group's name, as passed to the function that created the group. */
  readonly group: string;
  /** The node that the folder belongs to. */
  readonly id: NodeId;
  /** The new voters, including this node. Default: only this node; others are added later. */
  readonly voters?: readonly NodeId[] | undefined;
  /**
   * Confirms that acknowledged writes may be lost, and that unacknowledged writes may take effect. Otherwise nothing is
   * changed, and the report only describes what the recovery would do.
   */
  readonly acceptLoss?: boolean | undefined;
}

/** What the recovery found in a folder, and what it did. */
export interface QuorumRecoveryReport {
  /** The latest members that this node knew. */
  readonly before: { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] };
  readonly voters: readonly NodeId[];
  /**
   * Where this node's log ends. With several survivors, recover the node with the highest term here, and among equal terms the
   * highest index. That node has lost the least.
   */
  readonly last: { readonly index: number; readonly term: number };
  /** Everything up to this index is certainly committed. The recovery commits the entries after this index unchanged. */
  readonly committed: number;
  /** The term in which the group continues. */
  readonly term: number;
  /** Whether anything was written. */
  readonly done: boolean;
}

/** The implementation of each protocol's `recoverQuorum`. */
export async function recoverQuorum(
  protocol: Protocol,
  disk: Disk,
  options: QuorumRecovery,
): Promise<QuorumRecoveryReport> {
  const { group } = options;
  const isThere = async (folder: string): Promise<boolean> => (await disk.list(folder)).length > 0;
  if (!(await isThere(`${protocol.name}/${group}/journal`)))
    throw new protocol.errors.GroupStateError(
      (await isThere(`${groupsFolder(protocol)}/journal`))
        ? `There is no group ${group} of createRaft in this folder, but there are groups of createRaftGroups: recoverGroups is for those.`
        : `There is no group ${group} in this folder: is it the right one?`,
    );
  return inStoredGroup(disk, protocol, group, openJournal, (stored) => recover(protocol, stored, options));
}

/** Recovers a group in its own journal or in a shared journal. Throws `OptionError` and `GroupStateError`. */
export async function recover(
  protocol: Protocol,
  { recovered, members: stored, append }: StoredGroup,
  { group, id, voters: wanted = [id], acceptLoss = false }: QuorumRecovery,
): Promise<QuorumRecoveryReport> {
  const { GroupStateError, OptionError } = protocol.errors;
  new Checks(protocol.errors).nodeIds("voters", wanted);
  const voters = [...wanted].sort();
  if (!voters.includes(id) || new Set(voters).size !== voters.length)
    throw new OptionError(
      `voters (${voters.join(", ")}) must include this node, ${id}, and each node only once.`,
    );
  const { log, snapshot } = recovered;
  // A founder that was opened without voters has them only in its charter.
  const { charter } = HardState.decode(recovered.state ?? new Uint8Array());
  const members = stored.voters.length > 0 ? stored : (charter?.charter?.configuration ?? stored);
  if (log.lastIndex === 0)
    throw new GroupStateError(
      `Group ${group} has no data in this folder. Check that it is the right folder, or recover another node.`,
    );
  if (![...members.voters, ...members.outgoing, ...members.learners].some((member) => member.id === id))
    throw new GroupStateError(
      `${id} is no member of group ${group} in this folder: is it the right folder, and the right name?`,
    );
  const witness = [...members.voters, ...members.outgoing].find(
    (member) => member.witness && voters.includes(member.id),
  );
  if (witness)
    throw new OptionError(
      `${witness.id} is a witness: it has no commands. Leave it out, and add a new witness later.`,
    );
  const term = termFor(id, storedVoteIn(recovered).term, protocol.termStep);
  if (acceptLoss) await append(forced(recovered, term, id, voters, members));
  const ids = (some: readonly { readonly id: NodeId }[]): NodeId[] => some.map((member) => member.id);
  return {
    before: { voters: ids(members.voters), learners: ids(members.learners) },
    voters,
    last: { index: log.lastIndex, term: log.last.term },
    committed: snapshot.index,
    term,
    done: acceptLoss,
  };
}

/**
 * A term far beyond any term that a lost node may have reached, and different for every survivor. An index and a term must
 * identify an entry (log matching), so entries of two histories must not share both.
 */
function termFor(id: NodeId, term: number, step = 1): number {
  let hash = 0;
  // Similar ids get distant terms, so that one survivor's next elections do not reach another's term.
  for (const byte of new TextEncoder().encode(id)) hash = Math.imul(hash ^ byte, 0x9e37_79b1);
  return term + (2 ** 20 + (hash >>> 14)) * step;
}

/** The entry that an elected leader of `term` would have appended: the new configuration, at the end of the log. */
function forced(
  { log, replaced, snapshot, state }: RecoveredLog,
  term: number,
  survivor: NodeId,
  voters: readonly NodeId[],
  before: Configuration,
): JournalRecord[] {
  const known = new Map(
    [...before.learners, ...before.outgoing, ...before.voters].map((member) => [member.id, member]),
  );
  const stored = HardState.decode(state ?? new Uint8Array());
  // No configuration has listed a mark that equals this term.
  const own = stored.folder ?? folderOfBirth(stored, { ...plainFolder, mark: term, isOriginal: false });
  const markOf = (id: NodeId): number => (id === survivor ? own.mark : anyFolder);
  const members = voters.map((id) => ({ id, address: known.get(id)?.address ?? "", mark: markOf(id) }));
  const data = Configuration.encode({
    voters: members,
    outgoing: [],
    learners: [],
    firstMembers: withRecovery(before.firstMembers, term),
  }).finish();
  const { index, time } = log.last;
  const kind = EntryKind.CONFIGURATION;
  const groupId =
    (stored.folder ? undefined : groupIdIn(withoutRecovery(before.firstMembers))) ?? stored.groupId;
  const charter =
    stored.charter?.charter?.groupId === (groupId ?? stored.charter?.charter?.groupId)
      ? stored.charter
      : undefined;
  const folder = { ...own, isCopy: false, isAdopted: false, isRecovered: true };
  const hardState = HardState.encode({ term, vote: "", groupId, charter, folder });
  return [
    { record: { $case: "state", value: hardState.finish() } },
    ...(replaced ? [{ record: { $case: "installed" as const, value: { ...snapshot } } }] : []),
    {
      record: { $case: "entry", value: { index: index + 1, term, kind, time, origin: "", id: 0, data } },
    },
  ];
}
