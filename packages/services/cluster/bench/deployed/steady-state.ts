// Warms systems up, and measures them in interleaved rounds.
//
// 1. The suite puts keys until the store's history is full, and checks that. The store must then discard a revision for each
//    new one. The discarded revisions are mostly puts, which are smaller than those of workflows.
// 2. Each system warms up with the row's load until the mean CPU time per call of its last three samples is within 5 % of the
//    three before them. A lone caller makes at least `loneCalls`. A peer gets half as many, because only one of its processes
//    must compile code. Coterie's systems in a row get equal warm-ups, of up to 1.5 times that length. If the cost is not level
//    by then, the suite prints `NOT LEVEL` and continues.
// 3. The systems take turns in random order, and each caller makes one call after another. With `--short` and 64 callers, a
//    round lasts 0.6 seconds, after 0.15 seconds that do not count. With one caller, both times are halved.
import { setTimeout as sleep } from "node:timers/promises";
import { isLevel, type Load, processorMs, quantile, shuffled, type Turn } from "@coterie/bench";
import type { System } from "./contenders.ts";
import type { Kind } from "./process.ts";
import type { Entrant, Run, Started, Step } from "./run.ts";

const busySamples = { min: 1, max: 25 };
/**
 * The least number of calls with which a lone caller warms up. Node.js optimizes the code that runs once for each commit only
 * after thousands of commits. Until then, the cost falls so slowly that a few short samples look level.
 */
const loneCalls: Readonly<Record<Kind, number>> = {
  put: 7_000,
  job: 7_000,
  lock: 3_500,
  object: 3_500,
  workflow: 1_800,
};
/** These calls make the first `min` samples. */
const loneSamples = { min: 14, max: 21 };
/** The rate at which latencies are measured. It leaves each of three systems 13 ms before the next one is called. */
const modestPerSecond = 25;
const latencyQuantiles = { "median ms": 0.5, "p99 ms": 0.99, "longest ms": 1 };

/** One kind of work, and the systems that do it. */
export interface Field {
  /** The start of the rows' names. */
  readonly title: string;
  readonly kind: Kind;
  readonly entrants: readonly Entrant[];
}

type Warm = (system: System, entrant: Entrant, load: Load) => Promise<void>;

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

export const sampleUnits = { "calls/s": "perSecond", "CPU µs/call": "microsPerCall" } as const;

const callersText = (callers: number): string => `${callers} ${callers === 1 ? "caller" : "callers"}`;

/** Measures the systems of a field. A system that fails drops out, and the others continue. */
class Contest {
  readonly #run: Run;
  readonly #field: Field;
  readonly #started: Map<Entrant, Started> = new Map();

  constructor(run: Run, field: Field) {
    this.#run = run;
    this.#field = field;
  }

  async start(): Promise<void> {
    for (const entrant of this.#field.entrants)
      await this.#attempt(entrant, async () => {
        const started = await this.#run.start(entrant);
        await started?.system.open?.(this.#field.kind);
        if (started) this.#started.set(entrant, started);
      });
  }

  /** Many callers keep all cores busy, so the systems take turns. */
  async warmUpBusy(): Promise<void> {
    const load = { callers: 64, durationMs: this.#run.turnMs / 2 };
    await this.#warmUp(64, busySamples, (cold, warm) =>
      this.#each(cold, (system, entrant) => warm(system, entrant, load)),
    );
  }

  /** A lone caller takes other paths than many. It leaves cores idle, so the systems warm up at the same time. */
  async warmUpLone(): Promise<void> {
    const { turnMs, isQuick } = this.#run;
    const lone = this.#coldFor(1);
    // Many callers get the code for each call compiled much sooner.
    await this.#each(
      this.#coldFor(64).filter((entrant) => lone.includes(entrant)),
      (system) => sample(system, { callers: 64, durationMs: turnMs }),
    );
    const loadOf = ({ isPeer }: Entrant): Load => {
      // A peer's calls all come from one process, and its servers need no compiling.
      const least = loneCalls[this.#field.kind] / (isPeer ? 2 : 1);
      return { callers: 1, calls: isQuick ? 1 : Math.ceil(least / loneSamples.min / 3) };
    };
    await this.#warmUp(1, loneSamples, (cold, warm) => {
      // The systems that this process calls share its CPU time, so they take turns.
      const byProcess = Map.groupBy(
        cold,
        (entrant) => this.#started.get(entrant)!.system.pids.includes(process.pid) || entrant,
      );
      const inTurn = (entrants: readonly Entrant[]): Promise<void> =>
        this.#each(entrants, (system, entrant) => warm(system, entrant, loadOf(entrant)));
      return Promise.all([...byProcess.values()].map(inTurn));
    });
  }

  /** A cost can still fall after it has looked level. So Coterie's systems all get the same number of samples. */
  async #warmUp(
    callers: number,
    { min, max }: typeof loneSamples,
    round: (cold: readonly Entrant[], warm: Warm) => Promise<unknown>,
  ): Promise<void> {
    const costs = new Map(this.#coldFor(callers).map((entrant) => [entrant, [] as number[]]));
    const warm: Warm = async (system, entrant, load) =>
      void costs.get(entrant)!.push((await sample(system, load)).microsPerCall);
    for (let samples = 1; this.#coldFor(callers).length > 0; samples++) {
      await round(this.#coldFor(callers), warm);
      const cold = this.#coldFor(callers);
      const mayEnd = (entrant: Entrant): boolean =>
        this.#run.isQuick || samples === max || (samples >= min && isLevel(costs.get(entrant)!));
      const mayOursEnd = cold.every((entrant) => entrant.isPeer || mayEnd(entrant));
      for (const entrant of cold)
        if (entrant.isPeer ? mayEnd(entrant) : mayOursEnd)
          this.#noteWarm(entrant, callers, costs.get(entrant)!);
    }
  }

  async measure(callers: number, rounds: number): Promise<void> {
    // Many callers need a longer turn, because its start and its end have less load.
    const durationMs = this.#run.turnMs / (callers === 1 ? 4 : 2);
    const samples = new Map(this.#field.entrants.map((entrant) => [entrant, [] as Sample[]]));
    await this.#run.settle();
    for (let round = 0; round < rounds; round++)
      await this.#each([...this.#started.keys()], async (system, entrant) => {
        // The system has been idle while the others ran, so its heap may have shrunk and its caches are cold.
        await sample(system, { callers, durationMs: durationMs / 4 });
        samples.get(entrant)!.push(await sample(system, { callers, durationMs }, () => this.#run.settle()));
      });
    for (const [unit, figure] of Object.entries(sampleUnits))
      this.#report(callersText(callers), unit, (entrant) => samples.get(entrant)!.map((one) => one[figure]));
  }

  /** All systems run at the same time, so none can do its background work while it is not measured. */
  async measureLatency(): Promise<void> {
    const { isQuick, isShort } = this.#run;
    const load = { perSecond: modestPerSecond, durationMs: isQuick ? 200 : isShort ? 5_000 : 10_000 };
    const all = new Map(this.#field.entrants.map((entrant) => [entrant, [] as number[]]));
    // The systems may have done other work since they warmed up.
    await this.#each([...this.#started.keys()], (system) =>
      sample(system, { callers: 1, durationMs: this.#run.turnMs }),
    );
    await this.#run.settle(3_000);
    for (const node of [0, 1, 2, 0, 1, 2])
      await Promise.all(
        shuffled([...this.#started]).map(([entrant, { system }], place, { length }) =>
          this.#attempt(entrant, async () => {
            // Calls that were due at the same instant would compete for the cores and the disk.
            await sleep((place * 1_000) / modestPerSecond / length);
            all.get(entrant)!.push(...(await system.turn(node, load)).latenciesMs);
          }),
        ),
      );
    for (const [unit, share] of Object.entries(latencyQuantiles))
      this.#report(`${modestPerSecond} calls/s`, unit, (entrant) => [quantile(all.get(entrant)!, share)]);
  }

  #coldFor(callers: number): Entrant[] {
    const load = `${this.#field.kind} ${callers}`;
    return [...this.#started].filter(([, { warmFor }]) => !warmFor.has(load)).map(([entrant]) => entrant);
  }

  #noteWarm(entrant: Entrant, callers: number, costs: readonly number[]): void {
    this.#started.get(entrant)!.warmFor.add(`${this.#field.kind} ${callers}`);
    const state = `${isLevel(costs) ? "level" : "NOT LEVEL"} after ${costs.length} samples`;
    this.#run.bench.note(
      `${this.#label(entrant)}, ${callersText(callers)}: ${state} (µs per call: ${costs.map(Math.round).join(" ")})`,
    );
  }

  async #each(
    entrants: readonly Entrant[],
    act: (system: System, entrant: Entrant) => Promise<unknown>,
  ): Promise<void> {
    for (const entrant of shuffled(entrants))
      await this.#attempt(entrant, () => act(this.#started.get(entrant)!.system, entrant));
  }

  async #attempt(entrant: Entrant, act: () => Promise<unknown>): Promise<void> {
    if (await this.#run.attempt(this.#label(entrant), act)) return;
    this.#started.delete(entrant);
    await this.#run.stop(entrant.key);
  }

  #report(load: string, unit: string, figuresOf: (entrant: Entrant) => readonly number[]): void {
    const { title, entrants } = this.#field;
    const columns = (some: readonly Entrant[]): Record<string, readonly number[]> =>
      Object.fromEntries(some.map((one) => [one.name, this.#started.has(one) ? figuresOf(one) : []]));
    const { ours = [], ...others } = columns(entrants.filter(({ isPeer }) => !isPeer));
    const peers = columns(entrants.filter(({ isPeer }) => isPeer));
    const better = unit === "calls/s" ? "higher" : "lower";
    this.#run.bench.reportRounds({ case: `${title}, ${load}`, unit, better, ours, others, peers });
  }

  #label({ name }: Entrant): string {
    return `${this.#field.title}, ${name}`;
  }
}

/** Reports the rates of a lone caller and of 64 callers. Each has its number of rounds, and no row without one. */
export function rates(
  run: Run,
  field: Field,
  rounds: { readonly lone: number; readonly busy?: number },
): Step {
  return {
    entrants: field.entrants,
    async measure() {
      const contest = new Contest(run, field);
      await contest.start();
      if (rounds.busy) await contest.warmUpBusy();
      await contest.warmUpLone();
      await contest.measure(1, rounds.lone);
      if (rounds.busy) await contest.measure(64, rounds.busy);
    },
  };
}

/** Reports the latencies in an open loop. */
export function latencies(run: Run, field: Field): Step {
  return {
    entrants: field.entrants,
    async measure() {
      const contest = new Contest(run, field);
      await contest.start();
      await contest.warmUpLone();
      await contest.measureLatency();
    },
  };
}
