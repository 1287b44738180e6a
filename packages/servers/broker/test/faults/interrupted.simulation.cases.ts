import { queryObjects } from "node:v8";
import { createRaft } from "@coterie/raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { MemorySocket } from "../../simulation/memory-socket.ts";
import { admit } from "../../src/amqp091/connection.ts";
import { latestRules } from "../../src/core/rules.ts";
import { Server } from "../../src/node/server.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { settingsOf } from "../../src/options.ts";
import { declare, empty, operation, subscribe } from "../support/harness.ts";

async function open(seed, options = {}) {
  const world = new World({
    seed,
    nodes: 3,
    start: async (host, voters) => {
      const overflow = await DiskOverflow.open(host.disk);
      const server = new Server(host, settingsOf({ log: createRaft, voters, ...options }), overflow);
      await server.join();
      return server;
    },
  });
  const isReady = (id) => world.node(id)?.machine.state.rules === latestRules;
  await world.until(() => world.ids.every(isReady), 10_000);
  return world;
}

const publish = { exchange: "", key: "q", mandatory: false, immediate: false };

/** Prepares the queue q with this many messages, and the empty queue other. */
async function fill(server, count) {
  const number = server.newNumber();
  const at = [number, 1];
  const about = { vhost: "/", user: "", salt: server.newSalt(), name: "", hearsCancel: false };
  server.submit([
    operation([number, 0], "client.enter", about),
    operation(at, "channel.open", {}),
    ...["q", "other"].flatMap((queue) => [
      operation(at, "queue.declare", { ...declare, queue }),
      operation(at, "queue.purge", { queue, nowait: false }),
    ]),
    ...Array.from({ length: count }, () => operation(at, "basic.publish", publish, { body: "x" })),
    operation([number, 0], "client.leave", {}),
  ]);
  await server.purge("other");
}

/** Everything that must not grow while clients fail. */
function left(server) {
  const { connections, consumers, held, queues } = server.metrics();
  const known = [...server.machine.state.nodes.values()].map((node) => node.connections.size);
  return { connections, consumers, held, queues, known };
}

/** Connects a client. If the call is interrupted, the client closes its connection. */
async function connect(server, { signal, timeoutMs }, act) {
  let hear = () => {};
  const socket = new MemorySocket((_, method) => method && hear(method));
  const closed = new Promise((_, reject) => socket.on("close", () => reject(new Error("closed"))));
  closed.catch(() => {});
  const close = () => socket.destroy();
  signal.addEventListener("abort", close);
  const cancel = server.clock.wake(server.clock.now() + timeoutMs, close);
  /** Sends requests, and waits for this method. */
  const ask = (answer, ...requests) => {
    const answered = new Promise((resolve) => {
      hear = ({ name }) => name === answer && resolve();
    });
    for (const request of requests) socket.request(...request);
    return Promise.race([answered, closed]);
  };
  try {
    admit(server, socket.asSocket);
    const greeted = ask("connection.start");
    socket.sendProtocolHeader();
    await greeted;
    const response = Buffer.from("\0guest\0guest");
    const login = { clientProperties: empty, mechanism: "PLAIN", response, locale: "en_US" };
    await ask("connection.tune", [0, "connection.start-ok", login]);
    const limits = { channelMax: 0, frameMax: 0, heartbeat: 0 };
    const opening = [0, "connection.open", { vhost: "/" }];
    await ask("connection.open-ok", [0, "connection.tune-ok", limits], opening);
    await act(ask);
  } finally {
    cancel();
    signal.removeEventListener("abort", close);
    close();
  }
}

const channel = [1, "channel.open", {}];

const clients = {
  "a client that publishes with confirms": async (ask) => {
    await ask("confirm.select-ok", channel, [1, "confirm.select", { nowait: false }]);
    await ask("basic.ack", [1, "basic.publish", publish, "x"]);
  },
  "a client that publishes to its own queue in a transaction": async (ask) => {
    const own = { ...declare, queue: "own", exclusive: true };
    await ask("tx.select-ok", channel, [1, "queue.declare", own], [1, "tx.select", {}]);
    await ask("tx.commit-ok", [1, "basic.publish", publish, "x"], [1, "tx.commit", {}]);
  },
  "a client that consumes": async (ask) => {
    await ask("basic.deliver", channel, [1, "basic.consume", { ...subscribe, queue: "q", tag: "c" }]);
    const prefetch = { size: 0, count: 1, global: true };
    await ask("basic.qos-ok", [1, "basic.ack", { tag: 1, multiple: false }], [1, "basic.qos", prefetch]);
  },
};

for (const [name, act] of Object.entries(clients))
  test(`${name} leaves nothing behind, whenever it disconnects`, async (t) => {
    const failed = await interruptCall(await open(name), {
      at: "n1",
      prepare: (server) => fill(server, 2),
      call: (server, wait) => connect(server, wait, act),
      left,
      interruptions: ["abort"],
    });
    t.true(failed > 1);
  });

test("a message that was fetched but not acknowledged is back in its queue, whenever the client disconnects", async (t) => {
  const fetching = [1, "basic.get", { queue: "q", noAck: false }];
  const failed = await interruptCall(await open(1), {
    at: "n1",
    prepare: (server) => fill(server, 1),
    call: (server, wait) => connect(server, wait, (ask) => ask("basic.get-ok", channel, fetching)),
    left: (server) => ({ ...left(server), messages: server.metrics().messages }),
    interruptions: ["abort"],
  });
  t.true(failed > 1);
});

test("interrupted calls of purge and move leave nothing behind, and end in time [slow]", async (t) => {
  const world = await open(2);
  const check = { at: "n1", left };
  const purging = {
    ...check,
    prepare: (server) => fill(server, 2),
    call: async (server, wait) => t.is(await server.purge("q", wait), 2),
  };
  t.true((await interruptCall(world, purging)) > 1);
  // More messages than one log entry moves.
  const moving = {
    ...check,
    prepare: (server) => fill(server, 1_001),
    call: async (server, wait) => t.is(await server.move("q", "other", wait), 1_001),
    interruptions: ["timeout"],
  };
  t.true((await interruptCall(world, moving)) > 1);
});

test("a call that was aborted before it began does nothing, and a closed broker refuses calls at once", async (t) => {
  const world = await open(3);
  const outcomes = [];
  world.on("n1", async (server) => {
    await fill(server, 2);
    const signal = AbortSignal.abort(new Error("aborted"));
    outcomes.push(await server.purge("q", { signal }).catch(({ message }) => message));
    outcomes.push(await server.purge("q"));
    await server[Symbol.asyncDispose]();
    outcomes.push(await server.purge("q").catch(({ name }) => name));
  });
  await world.until(() => outcomes.length === 3, 5_000);
  t.deepEqual(outcomes, ["aborted", 2, "StoppedError"]);
});

test("the timeout of a move is for all of its steps together [slow]", async (t) => {
  const world = await open(4);
  const others = world.ids.slice(1);
  let began = 0;
  let ended = 0;
  const moved = () =>
    world
      .node("n1")
      .queues()
      .find(({ name }) => name === "other")?.messages;
  world.on("n1", async (server) => {
    await fill(server, 1_001);
    began = world.now;
    await server.move("q", "other", { timeoutMs: 9_000 }).catch(() => {});
    ended = world.now;
  });
  await world.until(() => began > 0, 5_000);
  const heal = world.partition(["n1"], others);
  await world.runFor(4_000);
  heal();
  t.true(await world.until(() => moved() === 1_000, 4_900));
  world.partition(["n1"], others);
  await world.until(() => ended > 0, 20_000);
  t.true(ended - began < 9_100, `${ended - began}`);
});

test("many clients leave nothing in memory, whether they close their connection or lose it [slow]", async (t) => {
  // The publishers are blocked, because the queue is full.
  const world = await open(5, { bytesMax: 1_024 });
  let Connection = Object;
  let isDone = false;
  world.on("n1", async (server) => {
    await fill(server, 1_025);
    const { add } = server;
    server.add = (connection) => {
      Connection = connection.constructor;
      add.call(server, connection);
    };
    const wait = { signal: new AbortController().signal, timeoutMs: 10_000 };
    for (let i = 0; i < 24; i++)
      await connect(server, wait, async (ask) => {
        const consuming = { ...subscribe, queue: "other", tag: "c" };
        await ask("basic.consume-ok", channel, [1, "basic.consume", consuming]);
        const publishing = [1, "basic.publish", { ...publish, key: "none", mandatory: true }, "x"];
        await ask("basic.return", publishing);
        const end = { code: 200, text: "", classId: 0, methodId: 0 };
        if (i % 2 === 0) await ask("connection.close-ok", [0, "connection.close", end]).catch(() => {});
      });
    isDone = true;
  });
  t.true(await world.until(() => isDone, 100_000));
  await world.runFor(2_000);
  t.true(queryObjects(Connection, { format: "count" }) < 10);
  t.deepEqual(left(world.node("n1")), { connections: 0, consumers: 0, held: 0, queues: 2, known: [0, 0, 0] });
});
