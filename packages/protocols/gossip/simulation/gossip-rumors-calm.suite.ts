import type { Suite } from "@coterie/simulation";
import type { Ending, Scene } from "@coterie/test-support/calm/program";
import { createRumors } from "../src/index.ts";
import {
  type Call,
  calmMs,
  channelSuite,
  describeMisses,
  missesOf,
  type Node,
  type Receipt,
  slowNodeOf,
  sum,
  type Told,
} from "./calm-channels.ts";

/** No other call has this size. */
const burstCall: Call = { op: "tell", bytes: 2_000 };

/** A fast node tells more than the slow node's links carry in the life of a rumor. The members then stay until it has caught up. */
async function burstPastSlowNode({ use, members, call, wait }: Scene<Node, Call>): Promise<void> {
  const fast = members().filter((id) => id !== slowNodeOf(use));
  if (fast.length < 2 || fast.length === members().length) return;
  await wait(2 * calmMs);
  await call(fast[0]!, () => Array.from({ length: 400 }, () => burstCall));
  await wait(40_000);
}

function judgeSlowNode(told: readonly Told[], { use, processes }: Ending<Node, Call>): string | undefined {
  const burst = told.filter(({ call }) => call.input.bytes === burstCall.bytes);
  const slow = processes.filter(({ id }) => id === slowNodeOf(use));
  const missed = burst.filter(
    ({ call }) => !slow.some(({ node }) => node.heard.has((call.output as Receipt).id)),
  );
  return missed.length > burst.length / 10
    ? `the slow node has missed ${missed.length} of ${burst.length} messages of a burst`
    : undefined;
}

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
    traits: { slowBytesPerMs: [64, 125] },
  },
  episodes: (use) => (slowNodeOf(use) ? [burstPastSlowNode] : []),
  create: (host, peers, options) => createRumors(host, { ...options, peers }),
  // Each node sends a rumor a little more than `k + 1` times. Of two nodes, both send it, but it is new to only one.
  copiesMax: ({ k = 4 }) => 3 * ((k as number) + 1),
  medianMsMax: 2_000,
  slowMsMax: 10_000,
  // The share of one node among twelve.
  mayBeBusy: (waiting) => waiting.length >= 32_768 / 12 - 1_024,
  judgeMisses(told, ending) {
    const misses = sum(told.map(missesOf));
    if (misses === 0) return undefined;
    // Small clusters miss more than large ones, and rumors in one packet miss the same nodes.
    if (misses > 20 + sum(told.map(({ receivers }) => receivers)) / 10) return describeMisses(told);
    ending.except("residue");
    return judgeSlowNode(told, ending);
  },
  exceptions: { residue: "A rumor misses a small share of the nodes." },
});
