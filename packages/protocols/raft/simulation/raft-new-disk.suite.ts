import type { NodeId, Wait } from "@coterie/host";
import type { Invariant, Suite } from "@coterie/simulation";
import type { RegistersMember as Member, Call as RaftCall } from "../test/support/contract/calls.ts";
import { lastingInvariants } from "../test/support/contract/invariants.ts";
import { suite as raft } from "./raft.suite.ts";

/** Asks the leader to replace a member by itself. */
interface ReplaceCall {
  readonly op: "replace";
  readonly member: string;
}

export type Call = RaftCall | ReplaceCall | { readonly op: "readmit" };

/** One call in this many replaces a member. */
const replaceEvery = 20;

/** What the operator of one world knows. */
interface Operator {
  /** Whether the operator replaces only members that have reported a lost disk. */
  readonly isCareful: boolean;
  readonly members: Map<NodeId, Member>;
  readonly reported: Set<NodeId>;
}

/** By member, and by the list of nodes, which all processes of a world share. */
const operators = new WeakMap<object, Operator>();

async function replace(leader: Member, id: NodeId, wait: Wait): Promise<void> {
  const { isCareful, reported } = operators.get(leader)!;
  const [leaving] = isCareful ? reported : [id];
  if (leaving === undefined) throw new Error("No member has lost its disk.");
  await leader.replace(leaving, leaving, "", wait);
}

/** Succeeds once every member votes again. Only the leader can bring that about. */
async function readmit(leader: Member, wait: Wait): Promise<void> {
  for (const [id, member] of operators.get(leader)!.members) {
    if (!leader.status().voters.includes(id)) await leader.promote(id, wait);
    else if (member.status().lostDiskSeenBy) await leader.replace(id, id, "", wait);
    if (member.status().lostDiskSeenBy) throw new Error(`${id} still reports a lost disk.`);
  }
}

function hasMajority(voters: readonly NodeId[], isLost: (id: NodeId) => boolean): boolean {
  return 2 * voters.filter(isLost).length < voters.length;
}

/** A lost majority excuses a run from making progress, so a leader must not cause one knowingly. */
function demotesWithCare(): Invariant<Member> {
  const counts = new WeakMap<Member, number>();
  return {
    name: "a leader demotes neither itself nor a voter that it needs",
    check(member, id) {
      const { role, members, isUncounted } = member.inspect();
      const { voters } = members;
      const hasDemoted = role === "leader" && voters.length < (counts.get(member) ?? 0);
      counts.set(member, voters.length);
      if (!hasDemoted) return undefined;
      const isSound = voters.includes(id) && hasMajority(voters, (voter) => isUncounted?.(voter) === true);
      return isSound ? undefined : `${id} has left only the voters ${voters.join(", ")}`;
    },
  };
}

/**
 * Raft with members that return with an empty disk. Such a member must not vote or count until it was replaced by itself,
 * and entries that it had acknowledged must survive on the others.
 */
export const suite: Suite<Member, Call> = {
  ...raft,
  name: "raft-new-disk",
  nodes: 3,
  faults: ["loss", "delay", "partition", "slow", "crash", "coup", "wipe"],
  settings: { isCareful: [1, 0] },
  async node(host, nodes, settings) {
    const member = await raft.node(host, nodes, settings);
    const operator: Operator = operators.get(nodes) ?? {
      isCareful: settings.isCareful === 1,
      members: new Map(),
      reported: new Set(),
    };
    operators.set(nodes, operator).set(member, operator);
    operator.members.set(host.id, member);
    member.on("lost-disk", () => operator.reported.add(host.id));
    return member;
  },
  invariants: () => [...lastingInvariants(), demotesWithCare()],
  heals: "all",
  // While a sound member is being replaced, fewer voters remain. If one of them loses its disk, their majority is gone.
  healsLostDisks: (lost, nodes) =>
    [...(operators.get(nodes)?.members.values() ?? [])].every((member) =>
      hasMajority(member.inspect().members.voters, (id) => lost.has(id)),
    ),
  workload: {
    ...raft.workload,
    // Only the leader can do these, and not at any time.
    mayGoUnanswered: ({ op }) => op === "replace" || op === "shake",
    draw: (random, about) =>
      random.between(1, replaceEvery) === 1
        ? { op: "replace", member: `n${random.between(1, 3)}` }
        : raft.workload.draw(random, about),
    final: { calls: [{ op: "readmit" }], afterMs: 1_000 },
    perform(member, call, wait) {
      if (call.op === "replace") return replace(member, call.member, wait);
      return call.op === "readmit" ? readmit(member, wait) : raft.workload.perform(member, call, wait);
    },
    judge: (history) =>
      raft.workload.judge?.(
        history.filter(({ input }) => input.op !== "replace" && input.op !== "readmit") as never,
      ),
  },
};
