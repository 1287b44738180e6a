import type { Suite } from "@coterie/simulation";
import { createRumors } from "../src/index.ts";
import { type Call, channelSuite, describeMisses, missesOf, type Node, sum } from "./calm-channels.ts";

/** Rumors without faults. They reach nearly all nodes within a few periods, also under load. */
export const suite: Suite<Node, Call> = channelSuite({
  name: "gossip-rumors-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 50, forMs: 30_000, bytes: 1_000 },
      { nodes: "all", perSecond: 50, forMs: 20_000 },
    ],
    bursts: [
      { calls: 2_000, bytes: 10 },
      { calls: 40, bytes: 16_378 },
    ],
    sizes: [100, 1_000],
    options: { k: [6], loss: ["counter"] },
    rollingOptions: { fanout: [2], periodMs: [100], messageBytesMax: [16_384], rumorsMax: [256] },
  },
  create: (host, peers, options) => createRumors(host, { ...options, peers }),
  // Each node sends a rumor a little more than `k + 1` times. Of two nodes, both send it, but it is new to only one.
  copiesMax: ({ k = 4 }) => 3 * ((k as number) + 1),
  medianMsMax: 2_000,
  slowMsMax: 10_000,
  // The share of one node among twelve.
  mayBeBusy: (waiting) => waiting.length >= 32_768 / 12 - 1_024,
  judgeMisses(told, { except }) {
    const misses = sum(told.map(missesOf));
    if (misses === 0) return undefined;
    // Small clusters miss more than large ones, and rumors in one packet miss the same nodes.
    if (misses > 20 + sum(told.map(({ receivers }) => receivers)) / 10) return describeMisses(told);
    except("residue");
    return undefined;
  },
  exceptions: { residue: "A rumor misses a small share of the nodes." },
});
