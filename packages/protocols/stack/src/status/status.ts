// The state of the whole stack for an operator. It needs no majority: each node tells what it knows.
import type { ConsensusStatus } from "@coterie/log-engine";
import type { NodeId, Wait } from "@coterie/ports";
import { quickCall } from "../methods.ts";
import type { Pieces } from "../pieces.ts";
import type { GroupReport, GroupStatus, MemberStatus, StackStatus } from "./records.ts";

export function ownReports({ link, groups, parts }: Pieces): GroupReport[] {
  const shards = parts.shardSets.flatMap(({ plan, replicas }) =>
    Array.from(replicas.open, ([shard, log]) => [plan.logs[shard]!, log] as const),
  );
  return [...groups.names.map((name, at) => [name, groups.all[at]!] as const), ...shards].map(
    ([group, member]) => {
      const status = member.status() as Partial<ConsensusStatus> & Omit<GroupReport, "group">;
      const { leader, voters, learners, term, commitIndex, followers, lostDiskSeenBy } = status;
      return {
        group,
        id: link.host.id,
        leader,
        voters,
        learners,
        term,
        commitIndex,
        followers,
        lostDiskSeenBy,
      } as GroupReport;
    },
  );
}

export async function statusOf(
  pieces: Pieces,
  { signal, timeoutMs = quickCall.timeoutMs }: Wait,
): Promise<StackStatus> {
  const { link, roster, parts } = pieces;
  const answers = new Map<NodeId, readonly GroupReport[]>();
  const ask = async (peer: NodeId): Promise<unknown> =>
    answers.set(
      peer,
      await link.rpc.call(peer, link.methods.reports, null, { ...quickCall, signal, timeoutMs }),
    );
  await Promise.allSettled(roster.peers().map(ask));
  signal?.throwIfAborted();
  answers.set(link.host.id, ownReports(pieces));
  const planned = new Map(
    parts.shardSets.flatMap(({ plan }) => plan.places.map((ids, shard) => [plan.logs[shard]!, ids] as const)),
  );
  const reports = Map.groupBy([...answers.values()].flat(), ({ group }) => group);
  const names = [...new Set([...reports.keys(), ...planned.keys()])].sort(
    new Intl.Collator("en", { numeric: true }).compare,
  );
  return {
    nodes: roster
      .nodes()
      .flatMap((node) => (node.state === "removed" ? [] : [{ ...node, answers: answers.has(node.id) }])),
    groups: names.map((name) => groupStatus(name, reports.get(name) ?? [], planned.get(name))),
  };
}

/** A later term is newer. Within a term, the leader knows best, and then a node that knows of more commits. */
function byAge(one: GroupReport, other: GroupReport): number {
  const leads = ({ id, leader }: GroupReport): number => Number(id === leader);
  return (
    (other.term ?? 0) - (one.term ?? 0) ||
    leads(other) - leads(one) ||
    (other.commitIndex ?? 0) - (one.commitIndex ?? 0)
  );
}

export function groupStatus(
  name: string,
  reports: readonly GroupReport[],
  planned?: readonly NodeId[],
): GroupStatus {
  const [best] = reports.filter(({ voters }) => voters.length > 0).sort(byAge);
  if (best === undefined) return { name, leader: null, members: [] };
  const { leader, voters, learners, followers = {} } = best;
  const members = [...voters, ...learners].sort().map((id): MemberStatus => {
    const own = reports.find((report) => report.id === id);
    const seen = id === best.id && id === leader ? { lag: 0, answers: true, votes: true } : followers[id];
    if (own === undefined) return { id, state: "unknown" };
    // An empty folder knows no voters.
    const votes = seen?.answers ? seen.votes : own.lostDiskSeenBy === undefined && own.voters.length > 0;
    const state = learners.includes(id) ? "learner" : votes ? "voter" : "lost-vote";
    return seen?.answers ? { id, state, lag: seen.lag } : { id, state };
  });
  const movingTo = planned?.toSorted();
  const isMoving = movingTo && (learners.length > 0 || String(movingTo) !== String(voters.toSorted()));
  return { name, leader, members, ...(isMoving && { movingTo }) };
}
