import type { Suite } from "@coterie/simulation";
import { invariants, type Member, startMember, workload } from "./clusters.ts";

/** Three clusters in a row: what is put in any of them is taken in the last, under everything. */
export const suite: Suite<Member, string> = {
  name: "queue-clusters",
  nodes: 5,
  node: startMember,
  workload,
  invariants,
  // Two of them have one node each.
  heals: "all",
  livenessMs: 240_000,
  callTimeoutMs: 20_000,
  clients: 20,
  calls: 100,
  isChief: ({ queues, host, cluster }) => cluster !== "paris" || queues.log.status().leader === host.id,
  converged: (members) => members.every(({ machine: { state } }) => state.bytes === 0),
};
