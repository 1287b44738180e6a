import type { NodeId } from "@coterie/ports";
import type { Operation, RegisterCall, Suite } from "@coterie/simulation";
import type { RegistersHandle } from "../calls.ts";
import { type Tried, workload } from "../consensus-suites.ts";
import { type LifecycleCall, LifecycleRun } from "./run.ts";

/** On average, one of this many calls replaces a disk. */
const newDiskEvery = 80;

/**
 * A group grows from one node, gets a second release and rollbacks, and any node gets a new disk. Nodes restart with their old
 * options, and write at once. All members must have the same state after each command, and must all vote at the end.
 */
export function lifecycleSuite(tried: Tried<RegistersHandle>): Suite<RegistersHandle, LifecycleCall> {
  /** By the list of nodes, which all processes of a world share. */
  const runs = new WeakMap<readonly NodeId[], LifecycleRun>();
  return {
    name: `${tried.name}-lifecycle`,
    nodes: [3, 3, 5],
    hints: true,
    intensity: 0.3,
    settings: {
      founders: ["one", "one", "one", "all"],
      growsAtMs: [0, 1_000, 6_000],
      snapshotEntries: [10_000, 20],
      initial: ["shared", "by node", "by release"],
      // A large first state exceeds `commandBytesMax`, and reaches new members as a snapshot.
      isLarge: [false, false, true],
      usesNewCommand: [false, true, true],
      hasNewField: [false, true],
      isAsync: [false, true],
    },
    node: (host, nodes, settings) => runs.get(nodes)!.start(tried, host, 1, settings),
    nextRelease: (host, nodes, settings) => runs.get(nodes)!.start(tried, host, 2, settings),
    isChief: (member) => member.status().role === "leader",
    workload: {
      draw: (random, about) =>
        random.between(1, newDiskEvery) === 1
          ? { op: "new-disk", ofFounder: random.float() < 0.4 }
          : workload.draw(random, about),
      // The script makes the calls.
      perform: () => undefined,
    },
    script(plan) {
      const history: Operation<RegisterCall>[] = [];
      return {
        machines: [],
        history,
        run(stage) {
          const run = new LifecycleRun(stage, plan, history);
          runs.set(stage.world.ids, run);
          return run.run();
        },
      };
    },
  };
}
