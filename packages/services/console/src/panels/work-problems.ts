import type { ClusterStatus } from "@coterie/cluster";
import type { Problem } from "../panel.ts";
import type { KnownQueue } from "./queue-reader.ts";

/** The cluster's own problems with jobs and workers. The page of runs reports those of runs, with their errors and actions. */
export function workProblems({ problems = [] }: ClusterStatus, queues: readonly KnownQueue[]): Problem[] {
  return problems.flatMap(({ kind, name, text }): Problem | [] => {
    if (kind === "stranded" || kind === "blocked") return [];
    if (kind === "worker-lost") return { text, link: { panel: "Clients" }, isMinor: true };
    const internal = queues.find(({ owner }) => owner?.name === name && text.includes(owner.label));
    const link =
      name === "(other)" ? { panel: "Queues" } : { panel: "Messages", within: internal?.name ?? name };
    return { text, link, isMinor: kind === "backlog" };
  });
}
