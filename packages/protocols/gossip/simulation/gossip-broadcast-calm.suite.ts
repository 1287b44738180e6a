import type { Suite } from "@coterie/simulation";
import { createBroadcast, ringNeighbours } from "../src/index.ts";
import {
  type Call,
  channelSuite,
  describeMisses,
  missesOf,
  type Node,
  payloadBytesOf,
  reportsLosses,
  sum,
} from "./calm-channels.ts";

const mebibyte = 2 ** 20;
/** Messages that are told within this time count as one burst, because a repair of the tree takes that long. */
const repairMs = 2_000;
const keptBytesOf = (call: Call): number => payloadBytesOf(call) + 96;

/** Broadcast without faults. It is fast with any number of senders, and loses no burst that fits `keepBytesMax`. */
export const suite: Suite<Node, Call> = channelSuite({
  name: "gossip-broadcast-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 100, forMs: 10_000 },
      { nodes: "all", perSecond: 100, forMs: 15_000 },
      { nodes: "all", perSecond: 300, forMs: 10_000 },
    ],
    bursts: [
      { calls: 500, bytes: 10 },
      { calls: 6_000, bytes: 10 },
      { calls: 100, bytes: 16_000 },
      { calls: 20, bytes: mebibyte - 6 },
    ],
    sizes: [100, 1_000],
    options: { keepBytesMax: [mebibyte + 96], missingMax: [64] },
    rollingOptions: { lazyIntervalMs: [10, 100], graftTimeoutMs: [200], optimiseHops: [1, 6] },
  },
  create: (host, members, options) =>
    createBroadcast(host, { ...options, neighbours: () => ringNeighbours(members(), host.id) }),
  copiesMax: () => 1.5,
  medianMsMax: 10,
  // A broken tree takes a few times `graftTimeoutMs` to repair.
  slowMsMax: 5_000,
  mayBeBusy: (waiting) => sum(waiting.map(keptBytesOf)) >= 16 * mebibyte,
  judgeMisses(told, ending) {
    const keepBytesMax = (ending.use.options.keepBytesMax as number | undefined) ?? 16 * mebibyte;
    const missed = told.filter((one) => missesOf(one) > 0);
    if (missed.length === 0) return undefined;
    for (const atMs of new Set(missed.map(({ call }) => call.invokedAt))) {
      const burst = ending.history.filter(
        ({ outcome, invokedAt }) => outcome === "ok" && Math.abs(invokedAt - atMs) <= repairMs,
      );
      if (sum(burst.map(({ input }) => keptBytesOf(input))) <= keepBytesMax)
        return `${describeMisses(told)}, although the messages around ${Math.round(atMs)} ms fit keepBytesMax`;
    }
    if (!reportsLosses(ending)) return `${describeMisses(told)}, and no node has counted that and warned`;
    ending.except("beyond-keep-bytes");
    return undefined;
  },
  exceptions: {
    "beyond-keep-bytes": "A burst exceeded `keepBytesMax`, and a node counted its losses and warned.",
  },
});
