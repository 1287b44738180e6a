// Warms systems up, and measures them in interleaved rounds.
import { setTimeout as sleep } from "node:timers/promises";
import { isLevel, type Load, processorMs, quantile, shuffled, type Turn } from "@coterie/bench";
import type { System } from "./contenders.ts";
import type { Run } from "./run.ts";

const warmUpSamplesMax = 25;
/** The rate at which latencies are measured. It leaves each of four systems 10 ms before the next one is called. */
const modestPerSecond = 25;
const latencyQuantiles = { "median ms": 0.5, "p99 ms": 0.99, "longest ms": 1 };

export interface Entrant {
  /** The name of its column. The entrant `ours` is compared with the peers. */
  readonly name: string;
  /** The peers appear in the rows of both sizes of the cluster. */
  readonly role: "three nodes" | "one node" | "peer";
  /** Resolves with undefined if the system is not installed. */
  start(): Promise<System | undefined>;
}

interface Sample {
  readonly perSecond: number;
  readonly microsPerCall: number;
}

/** A follower forwards each write to the leader, so the callers are at each node in turn. */
export async function sample(system: System, load: Load, settle?: () => Promise<void>): Promise<Sample> {
  const before = processorMs(system.pids);
  const turns: Turn[] = [];
  for (const node of [0, 1, 2]) turns.push(await system.turn(node, load));
  // A system also pays for the work that it does after its answers.
  await settle?.();
  const total = (name: "calls" | "tookMs"): number => turns.reduce((sum, turn) => sum + turn[name], 0);
  return {
    perSecond: (1_000 * total("calls")) / total("tookMs"),
    microsPerCall: (1_000 * (processorMs(system.pids) - before)) / total("calls"),
  };
}

const callersText = (callers: number): string => `${callers} ${callers === 1 ? "caller" : "callers"}`;

/** The systems that do one kind of work. A system that fails drops out, and the others continue. */
class Contest {
  readonly #run: Run;
  readonly #title: string;
  readonly #entrants: readonly Entrant[];
  readonly #systems: Map<Entrant, System> = new Map();

  constructor(run: Run, title: string, entrants: readonly Entrant[]) {
    this.#run = run;
    this.#title = title;
    this.#entrants = entrants;
  }

  async start(stack: AsyncDisposableStack): Promise<void> {
    for (const entrant of this.#entrants)
      await this.#run.attempt(this.#label(entrant), async () => {
        const system = stack.use(await entrant.start());
        if (!system) return;
        // A lone caller would need minutes to get the code compiled.
        await sample(system, { callers: 64, durationMs: this.#run.turnMs });
        this.#systems.set(entrant, system);
      });
    await this.#run.stopUnused();
  }

  async warmUp(callers: number): Promise<void> {
    const { bench, turnMs, isQuick } = this.#run;
    const durationMs = turnMs * (callers === 1 ? 0.4 : 0.5);
    await this.#each(async (system, entrant) => {
      const began = performance.now();
      const costs: number[] = [];
      while (!isLevel(costs) && costs.length < (isQuick ? 1 : warmUpSamplesMax))
        costs.push((await sample(system, { callers, durationMs })).microsPerCall);
      const seconds = Math.round((performance.now() - began) / 1_000);
      const state = `${isLevel(costs) ? "level" : "NOT LEVEL"} after ${seconds} s`;
      bench.note(
        `${this.#label(entrant)}, ${callersText(callers)}: ${state} (µs per call: ${costs.map(Math.round).join(" ")})`,
      );
    });
  }

  async measure(callers: number): Promise<void> {
    // Many callers need a longer turn, because its start and its end have less load.
    const peaks = await this.#rounds({ callers, durationMs: this.#run.turnMs / (callers === 1 ? 4 : 2) });
    const rates = (entrant: Entrant): number[] => peaks(entrant).map(({ perSecond }) => perSecond);
    this.#report(callersText(callers), "calls/s", rates);
    this.#report(callersText(callers), "CPU µs/call", (entrant) =>
      peaks(entrant).map((one) => one.microsPerCall),
    );
  }

  /** All systems run during the same minute, so none can do its background work while it is not measured. */
  async measureLatency(): Promise<void> {
    const load = { perSecond: modestPerSecond, durationMs: this.#run.isQuick ? 200 : 10_000 };
    const latencies = new Map(this.#entrants.map((entrant) => [entrant, [] as number[]]));
    await this.#run.settle(3_000);
    for (const node of [0, 1, 2, 0, 1, 2])
      await Promise.all(
        shuffled([...this.#systems]).map(([entrant, system], place, { length }) =>
          this.#attempt(entrant, async () => {
            // Calls that were due at the same instant would compete for the cores and the disk.
            await sleep((place * 1_000) / modestPerSecond / length);
            latencies.get(entrant)!.push(...(await system.turn(node, load)).latenciesMs);
          }),
        ),
      );
    for (const [unit, share] of Object.entries(latencyQuantiles))
      this.#report(`${modestPerSecond} calls/s`, unit, (entrant) =>
        this.#systems.has(entrant) ? [quantile(latencies.get(entrant)!, share)] : [],
      );
  }

  async #rounds(load: Load): Promise<(entrant: Entrant) => readonly Sample[]> {
    const samples = new Map(this.#entrants.map((entrant) => [entrant, [] as Sample[]]));
    await this.#run.settle();
    for (let round = 0; round < this.#run.rounds; round++)
      await this.#each(async (system, entrant) => {
        // The system has been idle while the others ran, so its heap may have shrunk and its caches are cold.
        await sample(system, { ...load, durationMs: load.durationMs / 4 });
        samples.get(entrant)!.push(await sample(system, load, () => this.#run.settle()));
      });
    return (entrant) => (this.#systems.has(entrant) ? samples.get(entrant)! : []);
  }

  async #each(act: (system: System, entrant: Entrant) => Promise<void>): Promise<void> {
    for (const [entrant, system] of shuffled([...this.#systems]))
      await this.#attempt(entrant, () => act(system, entrant));
  }

  async #attempt(entrant: Entrant, act: () => Promise<void>): Promise<void> {
    if (!(await this.#run.attempt(this.#label(entrant), act))) this.#systems.delete(entrant);
  }

  #report(load: string, unit: string, figuresOf: (entrant: Entrant) => readonly number[]): void {
    const columns = (role: Entrant["role"]): Record<string, readonly number[]> =>
      Object.fromEntries(
        this.#entrants.filter((one) => one.role === role).map((one) => [one.name, figuresOf(one)]),
      );
    const better = unit === "calls/s" ? "higher" : "lower";
    for (const size of ["three nodes", "one node"] as const) {
      const { ours, ...others } = columns(size);
      const name = `${this.#title}, ${size}, ${load}`;
      if (ours)
        this.#run.bench.reportRounds({ case: name, unit, better, ours, others, peers: columns("peer") });
    }
  }

  #label({ name, role }: Entrant): string {
    return `${this.#title}, ${role}, ${name}`;
  }
}

/** Starts each system once, and reports the rows for each number of callers. */
export async function compareSteadily(
  run: Run,
  title: string,
  counts: readonly number[],
  entrants: readonly Entrant[],
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const contest = new Contest(run, title, entrants);
  await contest.start(stack);
  for (const callers of counts) {
    // A lone caller takes other paths than many.
    await contest.warmUp(callers);
    await contest.measure(callers);
  }
}

/** Starts each system once, and reports its latencies in an open loop. */
export async function compareLatencies(run: Run, title: string, entrants: readonly Entrant[]): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const contest = new Contest(run, title, entrants);
  await contest.start(stack);
  await contest.warmUp(1);
  await contest.measureLatency();
}
