import type { Suite } from "@coterie/simulation";
import type { Call } from "./calls.ts";
import type { Member } from "./member.ts";
import { suite as clients } from "./objects-clients.suite.ts";
import { suite as deployments } from "./objects-deployments.suite.ts";

/** Workers leave, join and upgrade, and lose their gateways. Nothing else fails, so no step may run twice. */
export const suite: Suite<Member, Call> = {
  ...deployments,
  name: "objects-clients-deployments",
  nodes: 6,
  settings: { ...clients.settings, isCalm: [1], leaseMs: [10_000] },
  node: clients.node,
  heals: "all",
};
