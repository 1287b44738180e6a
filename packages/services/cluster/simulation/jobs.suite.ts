import type { Suite } from "@coterie/simulation";
import { choices, isLeader, type Process } from "./jobs/application.ts";
import { excuses } from "./jobs/check-excuses.ts";
import { JobsScript } from "./jobs/script.ts";
import { drawStory, type Story } from "./jobs/stories.ts";

/** The options of jobs and workflows in combination, and deployments of the application. The last two machines are clients. INTERNALS.md lists the rules. */
export const suite: Suite<Process, Story> = {
  name: "jobs",
  nodes: [3, 3, 5],
  settings: choices,
  // Delays follow the wall clock after a restart, and a frozen worker cannot know that it has lost its job.
  faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash", "coup", "pause", "disk-slow"],
  intensity: 0.25,
  startMs: ({ startMs }) => Number(startMs),
  durationMs: 12_000,
  calls: 40,
  livenessMs: 120_000,
  exceptions: {
    ...excuses,
    "job-failed-unseen":
      "A run has cancelled a job that had just failed. A retry of the run adds a new job with the same idempotency key.",
    "kills-use-all-attempts":
      "A lost attempt counts as a failure. So a job with two attempts fails if both of its workers are killed.",
    "quick-rollback-is-a-restart":
      "A schedule that has no id and is not stored makes up its own times if it returns before it is listed as undeclared. It may be a second program's.",
  },
  node: (host) => ({ host }),
  nextRelease: (host) => ({ host }),
  isChief: isLeader,
  workload: { draw: drawStory, perform() {} },
  script: (plan) => new JobsScript(plan),
};
