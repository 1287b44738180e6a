import { createRaft } from "@coterie/raft";
import type { Suite } from "@coterie/simulation";
import { type Call, suite as twoPhase } from "./commit.suite.ts";
import { type Member, membersWith } from "./member.ts";

/** Two-phase commit with decisions in a Raft log and all kinds of faults. */
export const suite: Suite<Member, Call> = {
  ...twoPhase,
  name: "commit-replicated",
  node: membersWith((voters) => ({ termination: "replicated", log: createRaft, voters })),
};
