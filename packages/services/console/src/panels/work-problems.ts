import type { ClusterStatus } from "@coterie/cluster";
import type { Problem } from "../panel.ts";

/** The cluster's own problems with jobs and workers. The page of runs reports those of runs, with their errors and actions. */
export function workProblems({ problems = [] }: ClusterStatus): Problem[] {
  return problems.flatMap(({ kind, name, text }): Problem | [] => {
    if (kind === "stranded" || kind === "blocked") return [];
    if (kind === "worker-lost") return { text, link: { panel: "Clients" }, isMinor: true };
    const link = name === "(other)" ? { panel: "Queues" } : { panel: "Messages", within: name };
    return { text, link, isMinor: kind === "backlog" };
  });
}
