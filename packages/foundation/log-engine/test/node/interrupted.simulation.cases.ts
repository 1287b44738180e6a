import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { Registers } from "../../src/contract/registers.ts";
import { followLog, LogClient, openFollowed } from "../../src/index.ts";
import { createFixedLeaderLog } from "../../src/testing/test-log.ts";

const members = ["n1", "n2"];
const put = { key: "x", value: 1 };

/** Two members, a node with a copy of the state, and a node without one. */
async function open() {
  const world = new World({
    seed: 1,
    nodes: [...members, "follower", "client"],
    async start(host) {
      const parts = { group: "g", stateMachine: new Registers() };
      if (host.id === "follower") return followLog(host, { ...parts, members });
      if (host.id === "client") return new LogClient(host, "g", members);
      const { commands } = parts.stateMachine;
      const clientHandler = (log) => ({
        order: async (command, _from, wait) =>
          Uint8Array.of(await log.propose(commands.decode(command), wait)),
        ask: async (_query, _from, wait) => Uint8Array.of(await log.read("x", wait)),
      });
      const options = { ...parts, voters: members, commandBytesMax: 1_000, journalSegmentBytes: 1 };
      const { log } = await openFollowed(host, createFixedLeaderLog, options, clientHandler);
      return log;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 10_000);
  return world;
}

const { commands } = new Registers();
const calls = {
  "a proposal of a follower": ["follower", (log, wait) => log.propose(put, wait)],
  "a read of a follower": ["follower", (log, wait) => log.read("x", wait)],
  "a command of a client without the state": [
    "client",
    (client, wait) => client.order(commands.encode(put), wait),
  ],
  "a question of a client without the state": [
    "client",
    (client, wait) => client.ask(new Uint8Array(1), wait),
  ],
};

for (const [name, [at, call]] of Object.entries(calls))
  test(`${name} can be interrupted at each point, and the next one succeeds`, async (t) => {
    const world = await open();
    /** What the members do for the call. */
    const left = () =>
      members.map((id) => {
        const { pending_proposals, pending_reads, pending_bytes } = world.node(id).metrics();
        return { pending_proposals, pending_reads, pending_bytes };
      });
    t.true((await interruptCall(world, { at, call, left, settleMs: 300 })) > 2);
  });
