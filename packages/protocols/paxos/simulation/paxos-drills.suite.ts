import type { Host } from "@coterie/host";
import { type CounterCall, counters, type Suite } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import { access, counting, type Log } from "@coterie/test-support/calm/log";
import { logDrills } from "@coterie/test-support/drills/log";
import { createPaxos } from "../src/index.ts";

/** Paxos with its default settings gets one fault, which may cost only what the manual says. */
export const suite: Suite<Log, CounterCall> = logDrills<Host, CounterCall>({
  name: "paxos-drills",
  page: new URL("../../../../docs/operations/outages.md", import.meta.url),
  node: (host, voters, sizes) =>
    createPaxos(host, { ...sizes, group: "counter", voters, stateMachine: stateMachine(counting) }),
  workload: counters(access),
});
