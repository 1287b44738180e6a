import type { StateCopy } from "@coterie/log-engine";
import { allowingForLinks, type Deadline, type Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import type { RaftGroupsHandle } from "@coterie/raft";
import { confirmLeader, type OpenGroups, report } from "@coterie/service-kit/internal/node";
import { recordGroup } from "../../peers/groups.ts";
import { moveLeader } from "../../peers/move-leader.ts";

/** How long this node's callers may have to wait for their results, in one try. */
const pauseMs = 1_000;
const answerMs = 3_000;

export interface CutParts {
  readonly host: Host;
  readonly rpc: Rpc;
  readonly raft: RaftGroupsHandle;
  readonly groups: OpenGroups;
}

/** Lengthens the time limit of a step for distant voters. */
function limitOf({ host, groups }: Pick<CutParts, "host" | "groups">, ms: number): number {
  return allowingForLinks(host.transport, groups.get(recordGroup)!.status().voters, ms, 4);
}

/** The states of groups at one moment. */
export interface Copies {
  readonly byGroup: ReadonlyMap<string, StateCopy>;
  release(): Promise<void>;
}

/**
 * Copies the state that these groups had at one moment: the copies have every write that was acknowledged before it, and none
 * that began after it. Makes one try, and throws if the leaders change.
 *
 * The groups have no common order. But if one node leads them all, its commit indexes at any instant are such a moment. So this
 * function moves the leaders to one node, asks it for its commit indexes, and applies this node's logs exactly up to there.
 */
export async function copyGroups(
  parts: CutParts,
  names: readonly string[],
  deadline: Deadline,
): Promise<Copies> {
  const byGroup = new Map<string, StateCopy>();
  const release = (): Promise<void> => discard(byGroup.values());
  try {
    if (names.length > 0) await tryToCopy(parts, names, deadline, byGroup);
    return { byGroup, release };
  } catch (error) {
    await release();
    throw error;
  }
}

async function tryToCopy(
  parts: CutParts,
  names: readonly string[],
  deadline: Deadline,
  copies: Map<string, StateCopy>,
): Promise<void> {
  const { rpc, raft, groups } = parts;
  await Promise.all(names.map((name) => groups.get(name)!.barrier(deadline.rest(limitOf(parts, answerMs)))));
  const { leader, confirm } = await commonLeader(parts, names, deadline);
  const pauses = names.map((name) => raft.pause(name));
  try {
    const paused = deadline.step(limitOf(parts, pauseMs));
    const status = await rpc.call(leader, report, null, paused.rest());
    const copying = names.map(async (name, i) => {
      const copy = await pauses[i]!.copyAt(status[name]!.commitIndex);
      if (copy) copies.set(name, copy);
    });
    await paused.race(Promise.all(copying), "This node is too far behind the leader.");
  } finally {
    for (const pause of pauses) pause[Symbol.dispose]();
  }
  await confirm();
  if (copies.size < names.length) throw new Error("The members have changed.");
}

/** The commit indexes that these groups had at one moment. Makes one try, and throws if the leaders change. */
export async function commitIndexes(
  parts: Omit<CutParts, "raft">,
  names: readonly string[],
  deadline: Deadline,
): Promise<Map<string, number>> {
  const members = names.map((name) => parts.groups.get(name)!);
  const own = members.map((member) => member.status());
  // A leader asks itself without calls, because each call waits for turns of a busy event loop.
  if (
    own.every(
      ({ role, term, commitIndex }, i) =>
        role === "leader" && members[i]!.inspect().log.term(commitIndex) === term,
    )
  ) {
    await Promise.all(members.map((member) => member.verifyLeader(deadline.rest(limitOf(parts, answerMs)))));
    if (members.some((member, i) => member.status().term !== own[i]!.term))
      throw new Error("The leader has changed.");
    return new Map(names.map((name, i) => [name, own[i]!.commitIndex]));
  }
  const { leader, confirm } = await commonLeader(parts, names, deadline);
  const status = await parts.rpc.call(leader, report, null, deadline.rest(limitOf(parts, answerMs)));
  await confirm();
  return new Map(names.map((name) => [name, status[name]!.commitIndex]));
}

/** Moves the leaders of these groups to one node. `confirm` throws unless that node has led them all the time since. */
async function commonLeader(
  parts: Omit<CutParts, "raft">,
  names: readonly string[],
  deadline: Deadline,
): Promise<{ readonly leader: NodeId; readonly confirm: () => Promise<void> }> {
  const { rpc, groups } = parts;
  const leaders = names.map((name) => groups.get(name)!.status().leader);
  // Backups on several nodes must choose the same leader.
  const leader = new Set(leaders).size === 1 ? leaders[0] : groups.get(recordGroup)!.status().leader;
  if (!leader) throw new Error("The cluster has no leader.");
  await Promise.all(
    names.map((name) => moveLeader(rpc, groups, name, leader, deadline.step(limitOf(parts, answerMs)))),
  );
  // A new leader's commit index is only complete once it has committed an entry of its own term.
  const terms = await rpc.call(leader, confirmLeader, names, deadline.rest(limitOf(parts, answerMs)));
  const confirm = async (): Promise<void> => {
    const later = await rpc.call(leader, confirmLeader, names, deadline.rest(limitOf(parts, answerMs)));
    if (terms.some((term, i) => term !== later[i])) throw new Error("The leader has changed.");
  };
  return { leader, confirm };
}

/** Releases copies that will not be read. A state machine on disk notices this only once its chunks were requested. */
export async function discard(copies: Iterable<StateCopy>): Promise<void> {
  for (const { chunks } of copies) {
    let count = 0;
    // The first chunk has the sessions.
    for await (const _ of chunks) if (++count === 2) break;
  }
}
