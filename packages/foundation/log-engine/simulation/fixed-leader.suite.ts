import { logSuite } from "../src/contract/log-suite.ts";
import { createFixedLeaderLog } from "../src/testing/test-log.ts";

/** The simplest core passes the suite for all replicated logs, as long as its one leader comes back. */
export const suite = logSuite({
  name: "fixed-leader",
  nodes: [1, 3, 5],
  node: (host, voters, options) => createFixedLeaderLog(host, { ...options, voters }),
  heals: "all",
});
