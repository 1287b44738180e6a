import {
  type Call,
  leaderInvariants,
  type RegistersMember as Member,
  small,
} from "@coterie/consensus-suites";
import { type Command, logSuite, Registers } from "@coterie/log-engine/contract";
import type { Invariant, Suite } from "@coterie/simulation";
import { createRaft } from "../src/index.ts";
import { suite as raft } from "./raft.suite.ts";
import { RegistersOnDisk } from "./registers-on-disk.ts";

const machines: WeakMap<Member, Registers> = new WeakMap();

/**
 * State machine safety, checked on the states: members that have applied the same number of commands have
 * applied the same ones, each once.
 */
function sameStates(): Invariant<Member> {
  const digests: number[] = [];
  return {
    name: "state machines that have applied equally many commands have applied the same ones",
    check(member, id) {
      const history = machines.get(member)?.history;
      if (history === undefined) return undefined;
      const { index, digest } = history;
      digests[index] ??= digest;
      if (digests[index] === digest) return undefined;
      return `${id} has applied other commands up to ${index} than another member`;
    },
  };
}

/** Draws the limits of sessions, and adds the clients that reach them. */
const contract = logSuite<Member>({
  name: "raft-on-disk",
  nodes: raft.nodes,
  settings: { inMemory: ["none", "n1"] },
  async node(host, voters, shared, { inMemory }) {
    const stateMachine = host.id === inMemory ? new Registers() : new RegistersOnDisk(host.disk, "registers");
    // The first member sends and receives snapshots, and the others send each other files.
    if (stateMachine instanceof RegistersOnDisk && host.id !== "n1")
      stateMachine.fileTransfer = stateMachine.transfer("1");
    const options = { ...shared, voters, stateMachine, ...small };
    const member = await createRaft<Command, boolean, string, number | null>(host, options);
    machines.set(member, stateMachine);
    return member;
  },
});

/**
 * Raft with state machines that keep their state and sessions on the faulty disk. They write in the background, and sync
 * before the log is compacted. In some worlds one member keeps its state in memory, with the same snapshots.
 */
export const suite: Suite<Member, Call> = {
  ...raft,
  ...contract,
  workload: {
    ...raft.workload,
    perform: (member, call, wait) =>
      call.op === "put" || call.op === "cas"
        ? contract.workload.perform(member, call, wait)
        : raft.workload.perform(member, call, wait),
  },
  invariants: () => [...leaderInvariants(), sameStates()],
};
