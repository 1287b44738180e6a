import type { Suite } from "@coterie/simulation";
import { createMember, type MapCall, type Member, suite as map } from "./gossip-map.suite.ts";

/**
 * The map with very short-lived tombstones: they are garbage-collected in less time than one sync may take, while nodes are
 * partitioned, stopped and crashed. It finds nodes that are trusted although they are behind.
 */
export const suite: Suite<Member, MapCall> = {
  ...map,
  name: "gossip-map-away",
  nodes: [4, 6],
  node: (host, peers) =>
    createMember(host, peers, {
      intervalMs: 100,
      certificateMs: 150,
      dormantMs: 50,
      dormantCopies: 1,
      messageBytesMax: 60,
    }),
  faults: ["partition", "crash", "freeze", "pause", "delay", "slow", "loss"],
  intensity: 2,
  calls: 200,
};
