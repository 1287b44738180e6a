import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { interruptCall } from "@coterie/simulation";
import test from "ava";
import { createTasks } from "../../src/index.ts";
import { roleWorld } from "../support/through-clients.ts";

/** Three nodes, of which the second one works. */
async function open(seed) {
  const world = roleWorld({
    seed,
    count: 3,
    open: (host, voters) => createQueues(host, { log: createRaft, voters, leaseMs: 3_000 }),
    async start({ host, queues, tasks }) {
      const echo = ({ input, progress }) => {
        progress("begun");
        return input;
      };
      if (host.id === "n2") await tasks.work("echo", echo);
      return { host, queues, tasks };
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  return world;
}

/** Everything that must not grow while calls fail. */
const left = async ({ queues }) => {
  const { pending_proposals, pending_reads, pending_bytes, sessions } = queues.log.metrics();
  const counts = {};
  for (const name of await queues.names()) {
    const { ready, waiting, held, consumers } = await (await queues.open(name)).counts();
    counts[name] = { ready, waiting, held, consumers };
  }
  return { pending_proposals, pending_reads, pending_bytes, sessions, ...counts };
};

const calls = {
  add: ({ tasks }, wait) => tasks.add("echo", 1, wait),
  async run({ tasks }, wait) {
    if ((await tasks.run("echo", 7, { ...wait, onProgress() {} })) !== 7) throw new Error("another output");
  },
};
for (const [name, call] of Object.entries(calls))
  test(`an interrupted ${name} leaves nothing behind`, async (t) => {
    t.true((await interruptCall(await open(name), { at: "n1", call, left, settleMs: 2_000 })) > 2);
  });

test("the first call of a process can be interrupted, too", async (t) => {
  const world = await open("first");
  let count = 0;
  const prepare = async (node) => {
    await node.first?.[Symbol.asyncDispose]();
    node.first = createTasks(node.host, node.queues);
    return `new ${count++}`;
  };
  // There is no worker for these tasks.
  const call = ({ first }, wait, name) => first.add(name, 1, wait);
  t.true((await interruptCall(world, { at: "n1", prepare, call, interruptions: ["abort"] })) > 2);
  const run = ({ first }, wait) => first.run("echo", 1, wait);
  t.true((await interruptCall(world, { at: "n1", prepare, call: run, interruptions: ["timeout"] })) > 2);
});
