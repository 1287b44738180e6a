import type { Suite } from "@coterie/simulation";
import { suite as exclusion } from "./exclusion.suite.ts";
import { type Member, startWithClients } from "./member.ts";
import type { Call } from "./workload.ts";

/** The suite `exclusion` with three clients, whose connections are cut. */
export const suite: Suite<Member, Call> = {
  ...exclusion,
  name: "exclusion-clients",
  nodes: 6,
  node: (host, nodes) => startWithClients(host, nodes, 3_000),
};
