import type { Suite } from "@coterie/simulation";
import type { Member } from "./member.ts";
import { suite as steady } from "./queue-steady.suite.ts";
import type { Call } from "./workload.ts";

/** `queue-steady` with three gateways and three clients. */
export const suite: Suite<Member, Call> = {
  ...steady,
  name: "queue-clients",
  nodes: 6,
  settings: { ...steady.settings, others: ["clients"] },
};
