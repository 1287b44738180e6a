import {
  type Call,
  leaderInvariants,
  type RegistersMember as Member,
  small,
} from "@coterie/consensus-suites";
import type { NodeId } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import type { Invariant, Suite } from "@coterie/simulation";
import { createRaft, FirstMembersError, type RaftOptions } from "../src/index.ts";
import { suite as raft } from "./raft.suite.ts";

type First = Pick<
  RaftOptions<Command, boolean, string, number | null>,
  "voters" | "witness" | "commitQuorum"
>;

/** The node that is given other first members than the rest. */
const misfit = "n1";

/** With these settings no leader is elected without a member that was given other settings. */
const wrong: Readonly<Record<string, (voters: readonly NodeId[]) => First>> = {
  "commits with fewer": (voters) => ({ voters, commitQuorum: 2 }),
  "elects with fewer": (voters) => ({ voters: voters.slice(0, 3) }),
  "elects in a pair": (voters) => ({ voters: voters.slice(0, 2) }),
  "counts on a witness": (voters) => ({ voters, witness: "n5" }),
};

/** The misfit must not lead, vote for others or receive entries. The usual invariants hold for the others. */
function invariants(): readonly Invariant<Member>[] {
  const ofTheOthers = leaderInvariants().map(({ name, check }) => ({
    name,
    check: (node: Member, id: NodeId) => (id === misfit ? undefined : check(node, id)),
  }));
  const apart = (node: Member, id: NodeId): string | undefined => {
    if (id !== misfit) return undefined;
    const { role, vote, log } = node.inspect();
    if (role === "leader") return `${id} leads`;
    if (vote !== null && vote !== id) return `${id} votes for ${vote}`;
    return log.lastIndex > 0 ? `${id} holds entries up to ${log.lastIndex}` : undefined;
  };
  return [
    ...ofTheOthers,
    { name: "a node with other first members takes no part in the group", check: apart },
  ];
}

const { converged: _, ...unconverged } = raft;

/** Raft with one node that was given other first members, with all faults. */
export const suite: Suite<Member, Call> = {
  ...unconverged,
  name: "raft-first-members",
  nodes: 5,
  settings: { wrong: Object.keys(wrong) },
  async node(host, voters, settings) {
    const member = await createRaft<Command, boolean, string, number | null>(host, {
      group: "registers",
      ...(host.id === misfit ? wrong[String(settings.wrong)]!(voters) : { voters }),
      // Otherwise the group would wait for the misfit.
      needsAllFounders: false,
      stateMachine: new Registers(),
      ...small,
    });
    // A member without a listener would also print the error, which this suite expects.
    member.on("failed", ({ error }) => host.fail(error));
    return member;
  },
  invariants,
  mayStop: (error, id) => id === misfit && error instanceof FirstMembersError,
  // The misfit stops again, so the other four must be healthy.
  heals: "all",
};
