import type { Suite } from "@coterie/simulation";
import type { Member } from "./member.ts";
import { type Call, suite as tasks } from "./tasks.suite.ts";

/** The runs that each process had started when the faults ended. */
const runsBefore = new WeakMap<Member, number>();

function hasFiredAgain(members: readonly Member[]): boolean {
  for (const member of members) if (!runsBefore.has(member)) runsBefore.set(member, member.runs);
  // A few runs may still have been waiting in the queue.
  return members.reduce((sum, member) => sum + member.runs - runsBefore.get(member)!, 0) >= 5;
}

/** `tasks` with three gateways and three clients. Only the clients declare the schedule, so it is stored. */
export const suite: Suite<Member, Call> = {
  ...tasks,
  name: "tasks-clients",
  nodes: 6,
  settings: { policy: ["none", "leastLoaded"], others: ["clients"] },
  workload: { ...tasks.workload, probe: { op: "run", name: "probe", takesMs: 0, fails: 0, isLarge: false } },
  converged: (members) => hasFiredAgain(members) && tasks.converged!(members),
};
