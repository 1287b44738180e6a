import type { Suite } from "@coterie/simulation";
import { suite as caches } from "./caches.suite.ts";
import { type Member, startWithClients } from "./member.ts";
import type { Call } from "./workload.ts";

/** The suite `caches` with three clients, whose gateways crash and whose connections are cut. */
export const suite: Suite<Member, Call> = {
  ...caches,
  name: "coordination-clients",
  nodes: 6,
  node: (host, nodes) => startWithClients(host, nodes, 3_000),
};
