import { calmRaft } from "@coterie/raft/test/calm-raft";
import { interruptCall } from "@coterie/simulation";
import test from "ava";
import { createQueues } from "../../src/index.ts";
import { roleWorld } from "../support/role-world.ts";

/** Three nodes with a queue. */
async function open(seed) {
  const world = roleWorld({
    seed,
    ids: ["n1", "n2", "n3"],
    options: { leaseMs: 3_000 },
    open: (host, voters) => createQueues(host, { log: calmRaft, voters, leaseMs: 3_000 }),
    async start(queues) {
      const full = await queues.open("full", { bytesMax: 400 });
      await queues.open("other", { subjects: ["s"] });
      return { queues, queue: await queues.open("q"), full };
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  return world;
}

/** Everything that must not grow while calls fail. */
const left = async ({ queues, queue }) => {
  const { pending_proposals, pending_reads, pending_bytes, sessions } = queues.log.metrics();
  const { waiting, delivered } = await queue.counts();
  return { pending_proposals, pending_reads, pending_bytes, sessions, waiting, delivered };
};

const hold = async (node) => {
  await fill(node);
  return node.queue.get();
};

const fill = async ({ queue }) => {
  await queue.purge();
  await queue.put("x");
};

const calls = {
  "an interrupted put": {
    prepare: ({ queue }) => queue.purge(),
    call: ({ queue }, wait) => queue.put("x", wait),
  },
  "an interrupted get": {
    prepare: fill,
    call: async ({ queue }, wait) => {
      const message = await queue.get(wait);
      message.acknowledge().catch(() => {});
    },
  },
  "an interrupted acknowledgement": {
    prepare: hold,
    call: (_, wait, message) => message.acknowledge(wait),
  },
};
for (const [name, check] of Object.entries(calls))
  test(`${name} leaves nothing behind`, async (t) => {
    t.true((await interruptCall(await open(name), { at: "n1", left, ...check })) > 1);
  });

/** These calls differ from the ones above only on their own node, so the node is not disconnected. */
const others = {
  putAll: { call: ({ queue }, wait) => queue.putAll(["x", "y"], wait) },
  publish: { call: ({ queues }, wait) => queues.publish("s", "x", wait) },
  "a put that waits for room": {
    async prepare({ full }) {
      await full.purge();
      await full.put("x");
    },
    async call({ full }, wait) {
      const put = full.put("y", wait);
      // Makes room after a while, unless the put has given up.
      const taken = full.get(wait).then((message) => message.acknowledge());
      taken.catch(() => {});
      await put;
    },
  },
  async "a poll"({ queue }, wait) {
    const message = await queue.poll(wait);
    message?.acknowledge().catch(() => {});
  },
  reject: { prepare: hold, call: (_, wait, message) => message.reject({ retryAfterMs: 0, ...wait }) },
  requeue: { prepare: hold, call: (_, wait, message) => message.requeue(wait) },
  purge: ({ queue }, wait) => queue.purge(wait),
  moveTo: ({ queue }, wait) => queue.moveTo("other", wait),
  "pause and resume": async ({ queue }, wait) => {
    await queue.pause(wait);
    await queue.resume(wait);
  },
  delete: { prepare: ({ queue }) => queue.put("x"), call: ({ queue }, wait, id) => queue.delete([id], wait) },
  move: {
    prepare: ({ queue }) => queue.put("x"),
    call: ({ queue }, wait, id) => queue.move([id], "other", wait),
  },
  reschedule: ({ queue }, wait) => queue.reschedule(1, 10, wait),
  "list of messages": ({ queue }, wait) => queue.list(wait),
  "list of queues": ({ queues }, wait) => queues.list(wait),
  inspect: ({ queues }, wait) => queues.inspect(1, wait),
  peek: ({ queue }, wait) => queue.peek(wait),
  counts: ({ queue }, wait) => queue.counts(wait),
  find: ({ queues }, wait) => queues.find(1, wait),
  names: ({ queues }, wait) => queues.names(wait),
};
test("other interrupted calls leave nothing behind [slow]", async (t) => {
  const world = await open("other calls");
  for (const [i, [name, check]] of Object.entries(others).entries()) {
    const settled = { at: "n1", settleMs: 300, interruptions: [i % 2 ? "abort" : "timeout"] };
    const { call, prepare = fill } = typeof check === "function" ? { call: check } : check;
    /** Whether an interrupted call has put its messages is unknown, but they are not held. */
    const left = async ({ queues, queue, full }) => {
      const counts = [await queue.counts(), await full.counts()].map(
        ({ held, consumers }) => held + consumers,
      );
      // The session may have been renewed in the meantime.
      await queue.counts();
      const { pending_proposals, pending_reads, sessions } = queues.log.metrics();
      return { counts, pending_proposals, pending_reads, sessions };
    };
    // A timeout is taken from an earlier call, so a call with shorter delays can end before it.
    t.true((await interruptCall(world, { ...settled, prepare, call, left })) > 0, name);
  }
});
