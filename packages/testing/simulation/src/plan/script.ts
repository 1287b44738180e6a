import type { NodeId } from "@coterie/host";
import type { Operation } from "../suite.ts";
import type { World, WorldOptions } from "../world/world.ts";

/** Leads one run, in place of the simulator's clients and phases. The simulator still injects the plan's faults. */
export interface Script<Node, Call> {
  /** Machines in addition to the plan's nodes, such as clients. */
  readonly machines: readonly NodeId[];
  /** Overrides options of the world. */
  readonly world?: Partial<WorldOptions<Node>>;
  /** The calls that the script has made, for the report. */
  readonly history: readonly Operation<Call>[];
  /** Runs the world, makes the plan's calls, and checks the results. */
  run(stage: Stage<Node>): Promise<void>;
}

/** What the simulator offers to a script. */
export interface Stage<Node> {
  readonly world: World<Node>;
  /** Checks why nodes have stopped, and returns true after a violation. Call it after each event, through `world.run`. */
  stop(): boolean;
  /** Reports a violation. Only the first one counts. */
  violate(kind: string, message: string): void;
  /** Counts one of the suite's `exceptions`. */
  except(name: string): void;
  /** Like `except`, and also reports that this run has skipped a check of progress. */
  skipProgress(name: string): void;
  /** Counts a fault that the script has injected. */
  count(fault: string): void;
  /**
   * Makes these machines and the links between them healthy. No further fault of the plan begins. The faults of all other
   * machines and links last until a later call heals them.
   */
  heal(nodes: readonly NodeId[]): void;
}
