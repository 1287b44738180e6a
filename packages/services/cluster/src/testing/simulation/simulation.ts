import type { ClusterHandle } from "../../cluster.ts";
import type { TestServicesOptions } from "../test-cluster.ts";

/** Options of `simulateCluster`. */
export interface SimulationOptions extends TestServicesOptions {
  /** The number of nodes. Default: 3. Without `runs` and `seed`, a single node is then also crashed at each critical place. */
  readonly nodes?: 1 | 3 | undefined;
  /** The number of runs with faults. Default: one for each place at which a crash is critical, and ten more, but at most 100. */
  readonly runs?: number | undefined;
  /** Makes only the run with this seed, to replay a failure. A negative seed stands for a run on a single node. */
  readonly seed?: number | undefined;
  /** The most virtual time for one run. Default: half an hour. */
  readonly timeoutMs?: number | undefined;
  /** Ends the simulation. */
  readonly signal?: AbortSignal | undefined;
}

/** What the runs of a simulation have tested. */
export interface SimulationSummary {
  readonly runs: number;
  readonly crashes: number;
  readonly partitions: number;
  /** How often a job, message, step or call ran again because of a fault. */
  readonly repeats: number;
}

/** One run of a test. The test's own code and its fakes run outside the nodes, and never crash. */
export interface Simulation {
  readonly seed: number;
  /** Starts the nodes a, b and c, or only a. Calls `start` on each, and again after each crash. Resolves when all have started. */
  start<App>(start: (cluster: ClusterHandle) => App | Promise<App>): Promise<SimulatedApp<App>>;
  /**
   * Marks a fake as an outside system. Its methods then run to their end even if the calling node crashes, and their calls
   * appear in the story of a failure. A node may crash before it gets the answer of an async method.
   */
  outside<Fake extends object>(name: string, fake: Fake): Fake;
}

/** Options of `call`. */
export interface SimulatedCallOptions {
  /** Lets faults hit the node during the call, which is then repeated on a healthy node, as a browser would. Default: false. */
  readonly repeat?: boolean | undefined;
}

/** Options of `settle`. */
export interface SettleOptions {
  /** For how long no work must have run. Make it longer than your delays and the pauses between retries. Default: 30,000. */
  readonly quietMs?: number | undefined;
}

/** An application on simulated nodes. `App` is what its start function returns. */
export interface SimulatedApp<App> {
  /** Runs `act` on a healthy node, like a request, and returns its result. */
  call<Result>(
    act: (app: App, cluster: ClusterHandle) => Result | Promise<Result>,
    options?: SimulatedCallOptions,
  ): Promise<Result>;
  /**
   * Lets time pass until all nodes are healthy, and no job, message or step has run for `quietMs`. If a schedule keeps the
   * cluster busy, it resolves between two jobs, five minutes later than that.
   */
  settle(options?: SettleOptions): Promise<void>;
}
