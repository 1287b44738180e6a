// Problems name queues and workflows, and quote keys and errors. Every route for tokens filters them here.

import { defaultPrefix } from "@coterie/objects/internal/remote";
import { internalQueueOf } from "@coterie/service-kit/internal";
import type { Access } from "@coterie/service-kit/internal/gateway";
import { type ListedProblem, listedWork } from "@coterie/service-kit/internal/node";
import type { ClusterStatus } from "../cluster.ts";
import { otherName } from "./labels.ts";

function mayRead(
  access: Access,
  { about, name = "", prefix = defaultPrefix, target = name }: ListedProblem,
): boolean {
  const scope = name === otherName ? "" : name;
  const mayReadType = (type: string, below: string): boolean =>
    access.allows("store", "read", below) ||
    (below === defaultPrefix && access.allows("objects", "read", type));
  if (about === "workflow" || about === "object") return mayReadType(scope, prefix);
  if (about !== "queue") return true;
  const workflow = internalQueueOf(target, () => null)?.owner;
  // A queue of job outputs for runs ends with their prefix, unless that is the default.
  const named = /:.*?:(.*)/s.exec(target)?.[1] ?? defaultPrefix;
  return access.allows("queues", "read", scope) && (!workflow || mayReadType(workflow.name, named));
}

/** Leaves out the parts of a readable problem that are about something else. */
function trimmed(access: Access, problem: ListedProblem): ListedProblem {
  const { kind, about, target, text } = problem;
  if (about === "queue" && target !== undefined && !access.allows("queues", "read", target))
    return { ...problem, target: undefined };
  if (kind !== "unknown" || about !== "cluster") return problem;
  // The error of a failed check may name any key or queue.
  return ["store", "queues"].every((service) => access.allows(service, "read", ""))
    ? problem
    : {
        ...problem,
        text: `${text.split(". ", 1)[0]}. A token that may read all keys and queues gets the reason.`,
      };
}

/** Of the problems that a token may not read, it only learns that some exist. */
export function readableProblems(access: Access, all: readonly ListedProblem[]): ListedProblem[] {
  const { readable = [], hidden } = Object.groupBy(all, (problem) =>
    mayRead(access, problem) ? "readable" : "hidden",
  );
  const shown = readable.map((problem) => trimmed(access, problem));
  if (hidden === undefined) return shown;
  const text = "Jobs or runs that this token may not read need attention. Use a token that may read them.";
  return [
    ...shown,
    { kind: "hidden", about: "cluster", text, isMinor: hidden.every(({ isMinor }) => isMinor) },
  ];
}

/** An entry may sum up several places, and the token must be able to read all of them. */
export function readableStatus(
  access: Access,
  { problems: all = [], ...status }: ClusterStatus,
): ClusterStatus {
  const problems = all.flatMap(({ places = [{}], ...problem }) =>
    places.every((place) => mayRead(access, { ...listedWork(problem), ...place })) ? problem : [],
  );
  return problems.length > 0 ? { ...status, problems } : status;
}
