import type { Suite } from "@coterie/simulation";
import { type Call, suite as twoPhase } from "./commit.suite.ts";
import { type Member, membersWith } from "./member.ts";

/** Three-phase commit with a quorum and all kinds of faults. */
export const suite: Suite<Member, Call> = {
  ...twoPhase,
  name: "commit-quorum",
  node: membersWith(() => ({ termination: "quorum" })),
};
