import type { Suite } from "@coterie/simulation";
import type { RegistersMember as Member, Call as RaftCall } from "../src/contract/calls.ts";
import { lastingInvariants } from "../src/contract/invariants.ts";
import { suite as raft } from "./raft.suite.ts";

/** Asks the leader to replace a member by itself, whether it has lost its disk or not. */
interface ReplaceCall {
  readonly op: "replace";
  readonly member: string;
}

export type Call = RaftCall | ReplaceCall;

/** One call in this many replaces a member. */
const replaceEvery = 20;

/**
 * Raft with members that return with an empty disk. Such a member must not vote or count until it was replaced by itself,
 * and entries that it had acknowledged must survive on the others.
 */
export const suite: Suite<Member, Call> = {
  ...raft,
  name: "raft-new-disk",
  nodes: 3,
  faults: ["loss", "delay", "partition", "slow", "crash", "coup", "wipe"],
  async node(...given) {
    const member = await raft.node(...given);
    member.on("lost-disk", () => {});
    return member;
  },
  invariants: lastingInvariants,
  // Another member may also have lost its disk.
  heals: "all",
  workload: {
    ...raft.workload,
    // Only the leader can do these, and not at any time.
    mayGoUnanswered: ({ op }) => op === "replace" || op === "shake",
    draw: (random, about) =>
      random.between(1, replaceEvery) === 1
        ? { op: "replace", member: `n${random.between(1, 3)}` }
        : raft.workload.draw(random, about),
    perform: (member, call, wait) =>
      call.op === "replace"
        ? member.replace(call.member, call.member, "", wait)
        : raft.workload.perform(member, call, wait),
    judge: (history) => raft.workload.judge?.(history.filter(({ input }) => input.op !== "replace") as never),
  },
};
