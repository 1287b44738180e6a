import { RunningCores as AnyRunningCores } from "@coterie/consensus-suites/test/running-cores";
import { RaftCore } from "../../src/core/raft-core.ts";

export class RunningCores extends AnyRunningCores {
  constructor(ids, options = {}) {
    super(ids, options, RaftCore);
  }
}

/** a leads term 1, and all members have committed its first entry. */
export const led = (options = {}) =>
  new RunningCores(["a", "b", "c"], { marksFolder: true, ...options }).start();
