import type { Suite } from "@coterie/simulation";
import { everywhere } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";
import { type Call, workload } from "./workload.ts";

/** Locks, files and watches on Raft under everything. */
export const suite: Suite<Member, Call> = {
  name: "coordination",
  nodes: [3, 5],
  node: (host, nodes) => startMember(host, nodes, 3_000),
  workload,
  // A few clients would soon all be waiting for a lock, or for a node that has crashed.
  clients: 20,
  invariants: everywhere,
  // Any node may hold the lock that others want.
  heals: "all",
  isChief: ({ coordination, host }) => coordination.log.status().leader === host.id,
};
