import { createRaft } from "@coterie/raft";
import type { Suite } from "@coterie/simulation";
import { createSharedLedger, type Ledger } from "../src/index.ts";
import { type Call, key, workload } from "./workload.ts";

/** Several members append to a shared ledger on Raft, with all kinds of faults. */
export const suite: Suite<Ledger, Call> = {
  name: "ledger",
  nodes: [3, 4],
  node: (host, voters) =>
    createSharedLedger(host, {
      log: (on, options) =>
        createRaft(on, { ...options, snapshotEntries: 50, trailingEntries: 10, messageBytesMax: 1_000 }),
      voters,
      key,
      publishMs: 200,
    }),
  workload,
  converged: (ledgers) => new Set(ledgers.map((ledger) => ledger.checkpoint())).size === 1,
  livenessMs: 120_000,
  callTimeoutMs: 20_000,
};
