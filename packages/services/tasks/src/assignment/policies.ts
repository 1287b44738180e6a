import type { Random } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";

/** A worker as a policy sees it. */
export interface WorkerView {
  readonly name: string;
  /** The worker's speed compared with other workers: 2 is twice as fast as 1. */
  readonly weight: number;
  /** How many tasks the worker does at a time. */
  readonly concurrency: number;
  /** The number of waiting and running tasks, including tasks from other callers that the worker has reported. */
  readonly load: number;
}

/** Chooses workers for tasks. For reproducible choices, a policy must use no clock, and only random numbers from `random`. */
export interface Policy {
  /** Returns the worker for the next task, or `undefined` if no worker has room. The task then waits. */
  choose<Worker extends WorkerView>(workers: readonly Worker[], random: Random): Worker | undefined;
  /** Whether idle workers steal waiting tasks from others. */
  readonly steals?: boolean;
}

/** A random worker: the baseline for the other policies. */
export function anyWorker(): Policy {
  return { choose: drawn };
}

/** Each worker in turn. Use this policy only for equal workers and tasks of equal length. */
export function roundRobin(): Policy {
  let turn = 0;
  return { choose: (workers) => workers[turn++ % workers.length] };
}

/** Smooth weighted round-robin, as in nginx: faster workers get more tasks, evenly distributed. */
export function weightedRoundRobin(): Policy {
  const credits = new Map<string, number>();
  return {
    choose(workers) {
      let best: (typeof workers)[number] | undefined;
      let bestCredit = Number.NEGATIVE_INFINITY;
      let total = 0;
      for (const worker of workers) {
        const credit = (credits.get(worker.name) ?? 0) + worker.weight;
        credits.set(worker.name, credit);
        total += worker.weight;
        if (credit > bestCredit) [best, bestCredit] = [worker, credit];
      }
      if (best !== undefined) credits.set(best.name, bestCredit - total);
      return best;
    },
  };
}

/** The less loaded of two random workers (Mitzenmacher 2001). Works well with outdated loads. */
export function twoChoices(): Policy {
  return {
    choose(workers, random) {
      const first = Math.floor(random.float() * workers.length);
      const step = 1 + Math.floor(random.float() * (workers.length - 1));
      const one = workers[first];
      const other = workers[(first + step) % workers.length];
      return one !== undefined && other !== undefined && share(other) < share(one) ? other : one;
    },
  };
}

/** An idle worker, or a random worker if none is idle (Lu et al. 2011). Workers only need to report when they are idle. */
export function joinIdleQueue(): Policy {
  return {
    choose: (workers, random) =>
      drawn(
        lowest(workers, (worker) => (worker.load < worker.concurrency ? 0 : 1)),
        random,
      ),
  };
}

/** The worker with the fewest tasks. Needs current loads: with outdated loads, all callers choose the same worker. */
export function leastLoaded(): Policy {
  return { choose: (workers, random) => drawn(lowest(workers, share), random) };
}

/** A random worker; idle workers steal waiting tasks from others (Blumofe and Leiserson 1999). */
export function workStealing(): Policy {
  return { choose: drawn, steals: true };
}

/** Tasks wait in a common queue. A worker gets up to `prefetch` tasks, or `concurrency` if that is more. */
export function oneQueue({ prefetch = 1 }: { readonly prefetch?: number } = {}): Policy {
  if (!(Number.isSafeInteger(prefetch) && prefetch >= 1))
    throw new OptionError(`prefetch must be a whole number from 1, not ${String(prefetch)}.`);
  let turn = 0;
  return {
    choose(workers) {
      for (let i = 0; i < workers.length; i++) {
        const worker = workers[turn++ % workers.length]!;
        if (worker.load < Math.max(prefetch, worker.concurrency)) return worker;
      }
      return undefined;
    },
  };
}

/** The load of a worker relative to its concurrency. */
function share({ load, concurrency }: WorkerView): number {
  return load / concurrency;
}

function drawn<Worker>(workers: readonly Worker[], random: Random): Worker | undefined {
  return workers[Math.floor(random.float() * workers.length)];
}

function lowest<Worker extends WorkerView>(
  workers: readonly Worker[],
  of: (worker: Worker) => number,
): readonly Worker[] {
  let least = Number.POSITIVE_INFINITY;
  let found: Worker[] = [];
  for (const worker of workers) {
    const value = of(worker);
    if (value < least) [least, found] = [value, [worker]];
    else if (value === least) found.push(worker);
  }
  return found;
}
