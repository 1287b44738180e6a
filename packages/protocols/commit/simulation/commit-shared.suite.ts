import { createRaft } from "@coterie/raft";
import type { Suite } from "@coterie/simulation";
import { createCoordinator, openReplicatedKeyValues } from "../src/index.ts";
import { type Call, isSettled, workload } from "./commit.suite.ts";
import type { Client } from "./member.ts";

/** Two-phase commit over two stores replicated by Raft: no transaction may wait for a failed node. */
export const suite: Suite<Client, Call> = {
  name: "commit-shared",
  nodes: 3,
  // Readers take no locks, so a transaction that reads every key may conflict with writers again and again over slow links.
  workload: { ...workload, probe: { op: "transaction", steps: [["r", "n1/a", null]] } },
  converged: isSettled,
  heals: "majority",
  // The node whose links stay slow may go on leading a log. Each transaction that was left waiting then takes many seconds.
  livenessMs: 120_000,
  async node(host, voters) {
    const common = { log: createRaft, voters };
    const stores = await Promise.all(
      ["a", "b"].map((name) => openReplicatedKeyValues(host, { ...common, name })),
    );
    const coordinator = await createCoordinator(host, {
      ...common,
      termination: "replicated",
      participants: stores,
      resendIntervalMs: 100,
    });
    return { coordinator, storeOf: (key) => stores[key.endsWith("a") ? 0 : 1]! };
  },
};
