import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createCommunicator } from "../src/index.ts";

/** What the second process does with a message. */
const [discard, sendBack] = [1, 2];

/** Two processes. The second one receives all messages, and sends some of them back after a while. */
async function open(seed) {
  let arrived = 0;
  const serve = async (comm, clock) => {
    for (;;) {
      const { data, tag } = await comm.recv({ source: 0 });
      arrived++;
      if (tag === discard) continue;
      await new Promise((resolve) => void clock.wake(clock.now() + 3, resolve));
      await comm.send(data, 0, tag);
    }
  };
  const world = new World({
    seed,
    nodes: 2,
    start: (host, nodes) => {
      // The second process also waits for time to pass, which looks like a deadlock.
      const comm = createCommunicator(host, { nodes, deadlockAfterMs: Number.POSITIVE_INFINITY });
      if (comm.rank === 1) serve(comm, host.clock).catch(() => {});
      return { comm, host, sent: 0, expected: 0, received: 0, arrived: () => arrived };
    },
  });
  await world.runFor(10);
  return world;
}

/** Receives what interrupted calls have left, and returns how many messages were lost and how many callers are waiting. */
async function left(node) {
  const { comm, host } = node;
  while (comm.iprobe()) {
    await comm.recv();
    node.received++;
  }
  const waiting = Object.entries(host.metrics()).filter(([name]) => name.endsWith("waiting"));
  return { waiting, lost: node.sent - node.arrived(), unanswered: node.expected - node.received };
}

const long = new Uint8Array(200_000);

/** Asks the second process for a message. */
async function request(node) {
  await left(node);
  node.expected++;
  await node.comm.send(++node.sent, 1, sendBack);
  return node.sent;
}

function check(node, { data, source, tag }, sent) {
  if (data !== sent || source !== 1 || tag !== sendBack)
    throw new Error(`received ${data} instead of ${sent}`);
  node.received++;
}

const back = { source: 1, tag: sendBack };
const exchange = (call) => ({
  prepare: left,
  call: async (node, wait) => {
    node.expected++;
    const sent = ++node.sent;
    check(node, await call(node.comm, sent, wait), sent);
  },
});

const calls = {
  send: { call: (node, wait) => ++node.sent && node.comm.send(long, 1, discard, wait) },
  ssend: { call: (node, wait) => ++node.sent && node.comm.ssend("x", 1, discard, wait) },
  recv: {
    prepare: request,
    call: async (node, wait, sent) => check(node, await node.comm.recv(back, wait), sent),
  },
  probe: {
    prepare: request,
    call: async ({ comm }, wait) => {
      const { source, tag } = await comm.probe(back, wait);
      if (source !== 1 || tag !== sendBack) throw new Error(`found a message from ${source} with tag ${tag}`);
    },
  },
  irecv: {
    prepare: request,
    call: async (node, wait, sent) => {
      const receive = node.comm.irecv(back);
      try {
        check(node, await receive.wait(wait), sent);
      } catch (error) {
        // The receive continues, and can be waited for again.
        receive.wait().then((message) => check(node, message, sent));
        throw error;
      }
    },
  },
  sendrecv: exchange((comm, sent, wait) => comm.sendrecv(sent, 1, { ...back, sendTag: sendBack }, wait)),
  ask: exchange(async (comm, sent, wait) => ({ ...back, data: await comm.ask(sent, 1, sendBack, wait) })),
};

for (const [name, call] of Object.entries(calls))
  test(`an interrupted ${name} loses no message and leaves no receive behind`, async (t) => {
    const failed = await interruptCall(await open(name), { at: "n1", left, ...call });
    t.true(failed >= 3, `${failed}`);
  });
