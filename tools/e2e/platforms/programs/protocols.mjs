// Raft, Paxos and Zab on files: each restarts from a snapshot and its journal.
import assert from "node:assert/strict";
import { createHost } from "@coterie/host";
import { createPaxos } from "@coterie/paxos";
import { createRaft } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { createZab } from "@coterie/zab";

const counter = stateMachine({
  initial: { count: 0 },
  apply: (state) => ++state.count,
  query: (state) => state.count,
});

for (const [group, create] of Object.entries({ raft: createRaft, paxos: createPaxos, zab: createZab }))
  for (const before of [0, 3, 6]) {
    const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: `data/${group}` });
    const log = await create(host, { group, voters: ["a"], stateMachine: counter, snapshotEntries: 2 });
    const snapshot = new Promise((resolve) => log.on("snapshot", resolve));
    for (const step of [1, 2, 3]) assert.equal(await log.propose(null), before + step);
    await snapshot;
    await log[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
  }
