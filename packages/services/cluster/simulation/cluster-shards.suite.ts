import type { RegisterCall, Suite } from "@coterie/simulation";
import type { Cluster } from "../src/index.ts";
import { suite as cluster, start } from "./cluster.suite.ts";

/** Like `cluster`, but some nodes have no replica of the keys, and replicas move while nodes fail and lose their disks. */
export const suite: Suite<Cluster, RegisterCall> = {
  ...cluster,
  name: "cluster-shards",
  nodes: [4, 5],
  node: (host) => start(host, { store: { shards: 2 } }),
};
