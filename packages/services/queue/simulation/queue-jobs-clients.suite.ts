import type { Suite } from "@coterie/simulation";
import type { JobsCall, JobsMember } from "./jobs.ts";
import { suite as jobs } from "./queue-jobs.suite.ts";

/** `queue-jobs` with three gateways and three clients. */
export const suite: Suite<JobsMember, JobsCall> = {
  ...jobs,
  name: "queue-jobs-clients",
  nodes: 6,
  settings: { ...jobs.settings, others: ["clients"] },
};
