import type { NodeId } from "@coterie/ports";
import type { Operation, Suite } from "@coterie/simulation";
import type { Tried } from "../consensus-suites.ts";
import { allowed, type BankMember, type Command, mistakes } from "./changes.ts";
import { DeploymentRun } from "./run.ts";

/**
 * Two releases of a program take turns, with kills, closes and snapshots. A change that docs/changing.md allows must stop no
 * member. After a mistake, members must not go on giving different answers.
 */
export function deploymentsSuite(tried: Tried): Suite<BankMember, Command> {
  /** By the list of nodes, which all processes of a world share. */
  const runs = new WeakMap<readonly NodeId[], DeploymentRun>();
  return {
    name: `${tried.name}-deployments`,
    nodes: [1, 3, 3],
    // The script draws the faults and the calls.
    faults: "nothing",
    calls: 1,
    workload: { draw: () => ({ op: "deposit", account: "ada" }), perform: () => undefined },
    settings: { change: Object.keys({ ...allowed, ...mistakes }), snapshotEntries: [10_000, 10_000, 6] },
    node: (host, nodes) => runs.get(nodes)!.start(tried, host),
    mayStop: (error) => (error as Error).name === "NewerDataError",
    script(plan) {
      const history: Operation<Command>[] = [];
      return {
        machines: [],
        history,
        run(stage) {
          const run = new DeploymentRun(stage, plan, history);
          runs.set(stage.world.ids, run);
          return run.run();
        },
      };
    },
  };
}
