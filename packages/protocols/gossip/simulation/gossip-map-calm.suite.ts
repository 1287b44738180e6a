import type { Host } from "@coterie/host";
import { jsonCodec, type SetCall, type Suite, sets } from "@coterie/simulation";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { createReplicatedMap, type ReplicatedMap } from "../src/index.ts";

type Node = ReplicatedMap<string>;

/** A map with its default settings grows, shrinks and restarts, without faults. At the end, each node has each write. */
export const suite: Suite<Node, SetCall> = calmSuite<Host, Node, SetCall>({
  name: "gossip-map-calm",
  open: (host, _, peers) => createReplicatedMap(host, { peers, codec: jsonCodec<string>() }),
  // A write is acknowledged by its own node alone, so it needs time to spread.
  remove: (world) => world.until(() => false, 5_000),
  close: (map) => map[Symbol.asyncDispose](),
  workload: sets<Node>({
    staleReads: true,
    add: (map, set, value) => map.set(value, set),
    read: (map, set) => [...map.entries()].filter((entry) => entry[1] === set).map(([value]) => value),
  }),
});
