import type { Suite } from "@coterie/simulation";
import { createFlooding, ringNeighbours } from "../src/index.ts";
import {
  type Call,
  channelSuite,
  describeMisses,
  missesOf,
  type Node,
  payloadBytesOf,
  sum,
} from "./calm-channels.ts";

/** Flooding without faults. Each message crosses each link at most once in each direction, and reaches all nodes. */
export const suite: Suite<Node, Call> = channelSuite({
  name: "gossip-flooding-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 100, forMs: 10_000 },
      { nodes: "all", perSecond: 100, forMs: 10_000 },
    ],
    bursts: [
      { calls: 3_000, bytes: 10 },
      { calls: 100, bytes: 16_378 },
    ],
    sizes: [100, 1_000],
    options: { forwarding: [{ byDegree: 4 }, { byTheirDegree: 4 }] },
    rollingOptions: { certainHops: [3], hopsMax: [16] },
  },
  create: (host, members, options) =>
    createFlooding(host, { ...options, neighbours: () => ringNeighbours(members(), host.id) }),
  // A node has at most six neighbours.
  copiesMax: () => 6,
  medianMsMax: 10,
  slowMsMax: 100,
  mayBeBusy: (waiting) => sum(waiting.map((call) => payloadBytesOf(call) + 96)) >= 16 * 2 ** 20,
  judgeMisses(told, { use, except }) {
    const misses = sum(told.map(missesOf));
    if (misses === 0) return undefined;
    if (!use.options.forwarding || misses > 5 + sum(told.map(({ receivers }) => receivers)) / 50)
      return describeMisses(told);
    except("spared");
    return undefined;
  },
  exceptions: {
    spared: "With `forwarding`, nodes leave out links at random, so a few deliveries are missed.",
  },
});
