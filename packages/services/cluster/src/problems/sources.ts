import { pausedKey, resumeAdvice } from "@coterie/objects/internal";
import type { Views } from "@coterie/objects/internal/remote";
import type { Clock } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { type ListedProblem, listedWork } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { Scheduler } from "@coterie/tasks/internal/remote";
import type { WorkProblem } from "../cluster.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import type { NodeInspector } from "../node/node-inspector.ts";
import type { OpenServices } from "../node/open-services.ts";
import { schedulerOf } from "../services/queues.ts";
import type { GaugeProblems } from "./gauge-problems.ts";
import { jobProblems } from "./job-problems.ts";
import type { ProblemSource } from "./problem-list.ts";
import { slotProblems, typeProblems } from "./run-problems.ts";

interface SourceParts {
  readonly id: string;
  readonly clock: Clock;
  readonly services: OpenServices;
  readonly meter: NodeMeter;
  readonly inspector: NodeInspector;
  readonly gauges: GaugeProblems;
}

/** What the services add to the list of problems. */
export function problemSources({
  id,
  clock,
  services,
  meter,
  inspector,
  gauges,
}: SourceParts): ProblemSource[] {
  const ofTypes = (types: readonly Views.TypeHealth[]): ListedProblem[] =>
    types.flatMap((type) => [...typeProblems(type, clock.wall())]);
  const placed = (problem: WorkProblem): ListedProblem => ({
    ...listedWork(problem),
    target: problem.places?.find(({ target }) => target)?.target ?? meter.placeOf(problem.kind, problem.name),
  });
  const stuck = (): ListedProblem[] => [
    // The source of runs has these too, with their errors.
    ...meter.problems.filter(({ kind }) => kind !== "blocked" && kind !== "stranded").map(placed),
    ...meter.plannedWaits.map((wait) => ({ ...placed(wait), isMinor: true })),
  ];
  const ofSchedules = (): ListedProblem[] => {
    const queues = services.get<Queues>("queues");
    return queues
      ? Scheduler.problems(schedulerOf(queues)).map((problem) => ({ ...problem, about: "queue" }))
      : [];
  };
  return [
    { name: "metrics", read: async () => gauges.read() },
    {
      name: "services",
      read: async () => services.disposals.map((text) => ({ kind: "closed", about: "node", name: id, text })),
    },
    { name: "waits", read: async () => stuck(), latest: stuck },
    {
      name: "jobs",
      async read(deadline) {
        const queues = services.get<Queues>("queues");
        return queues ? jobProblems(queues, () => meter.history({}), gauges.hasFailedLately, deadline) : [];
      },
    },
    { name: "schedules", read: async () => ofSchedules(), latest: ofSchedules },
    {
      name: "runs",
      read: async (deadline) => ofTypes(await inspector.health(deadline.rest())),
      latest: () => ofTypes(inspector.lastHealth),
    },
    {
      name: "alarms",
      async read(deadline) {
        const store = services.get<Store>("store");
        if (!(await store?.get(pausedKey, { ...deadline.rest(), consistency: "stale" }))) return [];
        const text = `A restore has paused all alarms and workflows. To resume them, ${resumeAdvice}`;
        return [{ kind: "paused", about: "service", name: "store", text, isMinor: true }];
      },
    },
    {
      name: "slots",
      async read(deadline) {
        const [store, queues] = [services.get<Store>("store"), services.get<Queues>("queues")];
        return store && queues ? slotProblems({ clock, store, queues }, inspector.lastHealth, deadline) : [];
      },
    },
  ];
}
