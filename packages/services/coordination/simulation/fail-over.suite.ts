import type { Suite } from "@coterie/simulation";
import { suite as everything } from "./coordination.suite.ts";
import { whileLeadersChange } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";
import type { Call } from "./workload.ts";

/** The same with longer leases, while leaders are lost again and again: no living node loses its session. */
export const suite: Suite<Member, Call> = {
  ...everything,
  name: "fail-over",
  node: (host, nodes) => startMember(host, nodes, 10_000),
  invariants: whileLeadersChange,
  faults: ["loss", "duplicate", "reorder", "delay", "crash", "coup", "clock"],
};
