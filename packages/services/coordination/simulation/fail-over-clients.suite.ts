import type { Suite } from "@coterie/simulation";
import { suite as failOver } from "./fail-over.suite.ts";
import { type Member, startWithClients } from "./member.ts";
import type { Call } from "./workload.ts";

/** The suite `fail-over` with three clients: no client loses its session with its gateway. */
export const suite: Suite<Member, Call> = {
  ...failOver,
  name: "fail-over-clients",
  nodes: 6,
  node: (host, nodes) => startWithClients(host, nodes, 10_000),
};
