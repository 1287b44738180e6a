import type { Suite } from "@coterie/simulation";
import { queueInvariants } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";
import { type Call, workload } from "./workload.ts";

/** One queue on Raft that all nodes put to and take from, under everything. */
export const suite: Suite<Member, Call> = {
  name: "queue",
  nodes: [3, 5],
  settings: { prefetch: [2, 10] },
  node: startMember,
  workload,
  invariants: () => queueInvariants(true),
  // On slow links the messages of one key take their time.
  livenessMs: 240_000,
  // Only three of five nodes vote, so a majority of the nodes may have just one voter.
  heals: "all",
  // A put is tried twice in that time.
  callTimeoutMs: 20_000,
  // A client whose node crashes waits that long, so a few would soon all be waiting.
  clients: 20,
  isChief: ({ queues, host }) => queues.log.status().leader === host.id,
  // In the end all was done or is among the dead letters, and all members hold the same messages. Sessions may come and go.
  converged(all) {
    const states = all.filter(({ isClient }) => !isClient).map(({ machine }) => machine.state);
    return states.every(
      ({ lastId, bytes, queues }) =>
        lastId === states[0]!.lastId &&
        bytes === states[0]!.bytes &&
        [...queues].every(([name, queue]) => name === "work.dead" || queue.bytes === 0),
    );
  },
};
