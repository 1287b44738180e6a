import type { Host } from "@coterie/host";
import { type CounterCall, counters, type Suite } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import { access, counting, type Log, procedures, votersAt } from "@coterie/test-support/calm/log";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { createZab } from "../src/index.ts";

/** Zab with its default settings grows, shrinks and restarts, without faults. */
export const suite: Suite<Log, CounterCall> = calmSuite<Host, Log, CounterCall>({
  ...procedures,
  name: "zab-calm",
  open: (host, change) =>
    createZab(host, { group: "counter", voters: votersAt(change), stateMachine: stateMachine(counting) }),
  workload: counters(access),
});
