import type { Suite } from "@coterie/simulation";
import { historyInvariant } from "./history.ts";
import { queueInvariants } from "./invariants.ts";
import { type JobsCall, type JobsMember, limitsHold, startJobs, workload } from "./jobs.ts";
import { suite as plain } from "./queue.suite.ts";

/** Large errors, handlers that exceed their time, shutdowns, flows and limits, under all faults, which include clock steps. */
export const suite: Suite<JobsMember, JobsCall> = {
  name: "queue-jobs",
  nodes: plain.nodes,
  settings: plain.settings!,
  node: startJobs,
  workload,
  invariants: () => [...queueInvariants(true), limitsHold, historyInvariant()],
  livenessMs: 400_000,
  callTimeoutMs: 20_000,
  clients: 20,
  isChief: plain.isChief!,
  converged: plain.converged!,
  // The first command of version 3 needs every member.
  heals: "all",
};
