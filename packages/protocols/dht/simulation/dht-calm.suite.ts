import type { Suite } from "@coterie/simulation";
import type { Dimensions } from "@coterie/test-support/calm/use";
import { client, Deployment, type Node, sourceOf } from "./calm/deployment.ts";
import { judgeEnding } from "./calm/ending.ts";
import { episodesOf } from "./calm/episodes.ts";
import { calmTableSuite } from "./calm/table-suite.ts";
import type { Call } from "./calm/workload.ts";

/** Each `undefined` makes a choice rarer, so that it does not hide the others. */
const dimensions: Dimensions = {
  callers: [
    { nodes: "one", perSecond: 100, forMs: 1_000 },
    { nodes: "all", perSecond: 100, forMs: 1_000 },
  ],
  overlap: [2, 5],
  keys: [10],
  members: [3, 6, 8],
  starts: [300, 2_000],
  age: [240_000],
  habits: ["timeouts", "aborts", "retries"],
  options: { copies: [1, 5], merge: [true, undefined], siblings: [true, undefined] },
  rollingOptions: {
    zones: [2, 3],
    requestTimeoutMs: [50],
    membersIntervalMs: [50, 500],
    handoffBytesPerSecond: [1_000_000],
  },
  traits: {
    members: ["function", "list"],
    client: ["knows none", "knows some", undefined],
    outage: ["returns", "is removed"],
    clock: ["ahead", "ahead", "behind", undefined, undefined],
    limit: ["bytesMax", "valueBytesMax"],
  },
};

/** A table with a member list grows, shrinks, restarts, fills up and grows old. */
export const suite: Suite<Node, Call> = calmTableSuite<Node>(() => {
  const deployment = new Deployment();
  return {
    name: "dht-calm",
    dimensions,
    outsiders: [client],
    hasFixedMembers: (use) => sourceOf(use) === "list",
    episodes: (use) => episodesOf(deployment, use),
    open: (...about) => deployment.open(...about),
    removeAll: (world, ids) => deployment.removeAll(world, ids),
    close: (node) => deployment.close(node),
    movesKeys: (change) => change.kind !== "restart" || deployment.moves.has(change),
    causeOf({ name }, during, { op }) {
      if (name === "TableFullError" && op === "put" && deployment.full?.untilMs === Number.POSITIVE_INFINITY)
        return "full";
      const waitsForStarts = during.some(
        ({ kind, fromMs, untilMs }) => (kind === "start" || kind === "grow") && untilMs - fromMs > 8_000,
      );
      return name === "TimeoutError" && deployment.use.starts && waitsForStarts ? "not-started" : undefined;
    },
    judgeEnding: (ending) => judgeEnding(ending, deployment),
    exceptions: {
      full: "A put was refused while writers had filled `bytesMax`.",
      "not-started": "A call timed out while listed members had not started yet.",
      "second-table": "New nodes that have met no other node begin a table of their own.",
    },
  };
});
