// Sixteen workers in virtual time. Every policy gets the same tasks at the same times.
import { type Random, seededRandom } from "@coterie/host";
import { Assignment } from "../src/assignment/assignment.ts";
import {
  anyWorker,
  joinIdleQueue,
  leastLoaded,
  oneQueue,
  type Policy,
  roundRobin,
  twoChoices,
  weightedRoundRobin,
  workStealing,
} from "../src/assignment/policies.ts";

export interface Workload {
  readonly name: string;
  /** Draws how long a task takes a worker of speed 1: 1 on average. */
  readonly size: (random: Random) => number;
  readonly speeds: readonly number[];
}

export interface Times {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
}

interface Task {
  readonly arrivedAt: number;
  readonly size: number;
  /** The balancer that has sent it. */
  readonly by: number;
}

const exponential = (random: Random): number => -Math.log(1 - random.float());
const endless: Times = {
  p50: Number.POSITIVE_INFINITY,
  p99: Number.POSITIVE_INFINITY,
  p999: Number.POSITIVE_INFINITY,
};
const equal = Array.from({ length: 16 }, () => 1);

export const workloads: readonly Workload[] = [
  { name: "equal", size: exponential, speeds: equal },
  {
    name: "long tasks",
    size: (random) => (random.float() < 0.01 ? 50 : 0.5),
    speeds: equal,
  },
  {
    name: "fast and slow",
    size: exponential,
    speeds: equal.map((_, i) => (i % 2 === 0 ? 2 : 1)),
  },
];

/** What is compared, by name. The first is what `@coterie/tasks` does. */
export const contenders: Readonly<
  Record<string, readonly [policy: () => Policy, reportEvery?: number, balancers?: number]>
> = {
  "one queue": [oneQueue],
  "prefetch 10": [() => oneQueue({ prefetch: 10 })],
  "prefetch 50": [() => oneQueue({ prefetch: 50 })],
  stealing: [workStealing],
  least: [leastLoaded],
  "least, late": [leastLoaded, 2],
  "join idle": [joinIdleQueue],
  two: [twoChoices],
  "two, late": [twoChoices, 2],
  "two, 8": [twoChoices, 2, 8],
  "least, 8": [leastLoaded, 2, 8],
  weighted: [weightedRoundRobin],
  "round robin": [roundRobin],
  any: [anyWorker],
};

/**
 * The times from arrival to end, in mean task times; infinite where the backlog grew to the end. `reportEvery`: how old the known loads
 * may be; 0: they are those of the moment. `balancers`: how many there are, each of which also counts what it has sent itself; without
 * limit none sends twice between two reports.
 */
export function simulate(
  policy: Policy,
  { size, speeds }: Workload,
  { tasks = 400_000, load = 0.9, reportEvery = 0, balancers = Number.POSITIVE_INFINITY, seed = 1 } = {},
): Times {
  const chance = seededRandom(seed);
  const arrivals = chance.fork("arrivals");
  const sizes = chance.fork("sizes");
  const rate = load * speeds.reduce((sum, speed) => sum + speed, 0);
  const running: (Task | undefined)[] = speeds.map(() => undefined);
  const endsAt = speeds.map(() => Number.POSITIVE_INFINITY);
  const times = new Float64Array(tasks);
  let now = 0;
  const reported = speeds.map(() => 0);
  /** What each balancer has at each worker now, and had there at the last report. */
  const own = Array.from({ length: Number.isFinite(balancers) ? balancers : 0 }, () => speeds.map(() => 0));
  let ownBefore = own;
  let by = 0;
  const loadOf = (worker: number): number => {
    const others = reported[worker]! - (ownBefore[by]?.[worker] ?? 0);
    return others + (own[by]?.[worker] ?? 0);
  };
  const count = (balancer: number, worker: number, change: 1 | -1): void => {
    const counts = own[balancer];
    if (counts !== undefined) counts[worker]! += change;
  };
  const chosen = reportEvery > 0 ? withLoads(policy, loadOf, (worker) => count(by, worker, 1)) : policy;
  const assignment = new Assignment<Task>(chosen, chance.fork("policy"), (task, name) => {
    const worker = Number(name);
    running[worker] = task;
    endsAt[worker] = now + task.size / speeds[worker]!;
  });
  for (const [worker, weight] of speeds.entries()) assignment.join(String(worker), { weight });
  let ended = 0;
  let arrived = 0;
  let arrivesAt = 0;
  let reportsAt = reportEvery > 0 ? 0 : Number.POSITIVE_INFINITY;
  while (ended < tasks) {
    let worker = 0;
    for (let i = 1; i < endsAt.length; i++) if (endsAt[i]! < endsAt[worker]!) worker = i;
    now = Math.min(endsAt[worker]!, arrivesAt, reportsAt);
    if (now === reportsAt) {
      for (const i of reported.keys()) reported[i] = assignment.held(String(i));
      ownBefore = own.map((counts) => [...counts]);
      reportsAt += reportEvery;
    } else if (now === arrivesAt) {
      by = arrived % Math.max(own.length, 1);
      assignment.add({ arrivedAt: now, size: size(sizes), by });
      arrivesAt = ++arrived < tasks ? now + exponential(arrivals) / rate : Number.POSITIVE_INFINITY;
      if (arrived - ended > Math.max(4_000, tasks / 20)) return endless;
    } else {
      const task = running[worker]!;
      times[ended++] = now - task.arrivedAt;
      endsAt[worker] = Number.POSITIVE_INFINITY;
      count(task.by, worker, -1);
      assignment.done(task, String(worker));
    }
  }
  const sorted = times.slice().sort();
  const at = (share: number): number => sorted[Math.floor(share * tasks)]!;
  return { p50: at(0.5), p99: at(0.99), p999: at(0.999) };
}

/** A policy that knows these loads alone. */
function withLoads(
  policy: Policy,
  loadOf: (worker: number) => number,
  onChosen: (worker: number) => void,
): Policy {
  return {
    choose(workers, random) {
      const views = workers.map(({ name, weight, concurrency }, i) => {
        return { name, weight, concurrency, load: loadOf(i) };
      });
      const worker = views.indexOf(policy.choose(views, random)!);
      onChosen(worker);
      return workers[worker];
    },
  };
}
