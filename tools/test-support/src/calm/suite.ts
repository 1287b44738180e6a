import { CalmRun } from "./calm-run.ts";
import type { Program, Stage } from "./program.ts";

/**
 * A suite without faults: a start, and then growth, shrinking and clean restarts in seeded order. Clients call all the time, with
 * the default timeouts. Each call that fails needs a named cause. With `dimensions`, each world also draws how it is used.
 */
export function calmSuite<Host, Node, Call>(program: Program<Host, Node, Call>) {
  return {
    name: program.name,
    nodes: Math.max(5, ...(program.dimensions?.members ?? [])) + 4,
    faults: "nothing" as const,
    // The script starts the nodes and draws the calls.
    calls: 0,
    node: (): never => {
      throw new Error(`${program.name} cannot run without its script.`);
    },
    workload: program.workload,
    exceptions: {
      "own-node-closes": "A call was under way on a node that closed, and its error says so.",
      ...(program.dimensions?.habits && {
        "caller-gave-up": "The caller's own short timeout or abort ended a call.",
      }),
      ...program.exceptions,
    },
    script() {
      const run = new CalmRun(program);
      return {
        machines: program.outsiders ?? [],
        world: {
          start: (host: Host) => run.open(host),
          ...(program.network && {
            network: (from: string, to: string) => program.network!(run.use, from, to),
          }),
        },
        history: run.history,
        run: (stage: Stage<Node>) => run.run(stage),
      };
    },
  };
}
