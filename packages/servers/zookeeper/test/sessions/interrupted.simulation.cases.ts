import { createRaft } from "@coterie/raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { MemorySocket } from "../../simulation/memory-socket.ts";
import { code, op } from "../../src/core/codes.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { admit } from "../../src/node/connection.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";
import { creating, deleting, reading, setting } from "../support/client.ts";

const sessionMs = 1_000;

async function open(nodes) {
  const world = new World({
    seed: 1,
    nodes,
    start: async (host, voters) => {
      const server = new Server(host, settingsOf({ log: createRaft, voters, tickMs: sessionMs / 2 }));
      await server.join();
      return server;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.status.leader), 10_000);
  return world;
}

/** Connects a client and calls `act`. If the call is interrupted, the client closes its connection. */
async function connect(server, { signal, timeoutMs }, act) {
  let hear = () => {};
  const socket = new MemorySocket((frame) => hear(new JuteReader(frame.slice())));
  const closed = new Promise((_, reject) => socket.on("close", () => reject(new Error("closed"))));
  closed.catch(() => {});
  const close = () => socket.destroy();
  signal?.addEventListener("abort", close);
  const cancel = server.clock.wake(server.clock.now() + timeoutMs, close);
  const ask = (request) => {
    const answered = new Promise((resolve) => {
      hear = resolve;
    });
    socket.sendFrame(request.finish());
    return Promise.race([answered, closed]);
  };
  const call = async (type, record = new JuteWriter()) => {
    const reply = await ask(new JuteWriter().int(1).int(type).raw(record.finish()));
    reply.int();
    reply.long();
    const error = reply.int();
    if (error !== code.ok) throw new Error(`refused with ${error}`);
  };
  try {
    admit(server, socket.asSocket);
    const hello = new JuteWriter().int(0).long(0).int(sessionMs).long(0).buffer(Buffer.alloc(16));
    await ask(hello);
    await act(call);
  } finally {
    cancel();
    signal?.removeEventListener("abort", close);
    close();
  }
}

/** Everything that must not grow while clients fail. */
function left(server) {
  const { connections, sessions, znodes, data_bytes } = server.metrics();
  const watches = [...server.watches.all()].flatMap(([, watchers]) => [...watchers]).length;
  return { connections, sessions, znodes, data_bytes, watches, queued: server.tree.ephemerals.size };
}

const ephemeral = 1;

test("a client leaves nothing behind, whenever it disconnects [slow]", async (t) => {
  const failed = await interruptCall(await open(3), {
    at: "n1",
    call: (server, wait) =>
      connect(server, wait, async (call) => {
        await call(op.create, creating("/own", "x", ephemeral));
        await call(op.getData, reading("/own", true));
        await call(op.getData, reading("/zookeeper", true));
        await call(op.sync, new JuteWriter().text("/"));
        await call(op.create, creating("/other", "x", ephemeral));
        await call(op.setData, setting("/other", "longer"));
        await call(op.delete, deleting("/other"));
        await call(op.closeSession);
      }),
    left,
    // The nodes of a lost client are deleted with its session.
    settleMs: 3 * sessionMs,
    interruptions: ["abort", "disconnect"],
  });
  t.true(failed > 1);
});

test("more requests than a server reads ahead are all answered, in order, and each sees the earlier ones [slow]", async (t) => {
  const world = await open(1);
  const count = 2_500;
  const replies = [];
  let isPaused = false;
  let pauses = 0;
  const socket = new MemorySocket((frame) => replies.push(new JuteReader(frame.slice())));
  Object.assign(socket, {
    isPaused: () => isPaused,
    pause() {
      isPaused = true;
      pauses++;
    },
    resume() {
      isPaused = false;
    },
  });
  world.on("n1", (server) => {
    admit(server, socket.asSocket);
    socket.sendFrame(
      new JuteWriter().int(0).long(0).int(sessionMs).long(0).buffer(Buffer.alloc(16)).finish(),
    );
    const send = (xid, type, record) =>
      socket.sendFrame(new JuteWriter().int(xid).int(type).raw(record.finish()).finish());
    send(0, op.create, creating("/a"));
    for (let xid = 1; xid <= count; xid++)
      if (xid % 500 === 0) send(xid, op.getData, reading("/a"));
      else send(xid, op.setData, setting("/a", `${xid}`));
  });
  t.true(await world.until(() => replies.length === count + 2, 10_000), `${replies.length}`);
  t.deepEqual(
    replies.slice(1).map((reply) => reply.int()),
    Array.from({ length: count + 1 }, (_, xid) => xid),
  );
  for (let xid = 500; xid <= count; xid += 500) {
    const reply = replies[xid + 1];
    reply.long();
    t.is(reply.int(), code.ok);
    t.is(Buffer.from(reply.buffer()).toString(), `${xid - 1}`);
  }
  t.true(pauses > 0);
  t.false(isPaused);
});
