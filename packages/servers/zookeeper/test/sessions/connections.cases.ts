// How a server ends connections, and what it leaves behind, in virtual time.
import { createRaft } from "@coterie/raft";
import { calmNetwork, World } from "@coterie/simulation";
import test from "ava";
import { MemorySocket } from "../../simulation/memory-socket.ts";
import { code, op } from "../../src/core/codes.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { Authentication } from "../../src/node/access/authentication.ts";
import { admit } from "../../src/node/connection.ts";
import { Latency } from "../../src/node/monitoring/latency.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";
import { creating, reading, setting } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";

async function open(nodes, options = {}) {
  const world = new World({
    seed: 1,
    nodes,
    start: async (host, voters) => {
      const server = new Server(host, settingsOf({ log: createRaft, voters, tickMs: 500, ...options }));
      await server.join();
      return server;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.status.leader), 10_000);
  await world.runFor(300);
  return world;
}

/** Connects a client to a server, with a new session or that of `before`. */
async function connect(world, id, { before, timeoutMs = 4_000, isReadOnly = false } = {}) {
  const frames = [];
  const socket = new MemorySocket((frame) => frames.push(new JuteReader(frame.slice())));
  const send = async (request) => {
    world.on(id, () => socket.sendFrame(request.finish()));
    await world.until(() => frames.length > 0 || socket.destroyed, 5_000);
    return frames.shift();
  };
  const call = async (type, record = new JuteWriter()) => {
    const reply = await send(new JuteWriter().int(1).int(type).raw(record.finish()));
    return reply && [reply.int(), reply.long(), reply.int()][2];
  };
  world.on(id, (server) => admit(server, socket.asSocket));
  await world.runFor(1);
  const { session = 0n, password = Buffer.alloc(16) } = before ?? {};
  const reply = await send(
    new JuteWriter().int(0).long(0).int(timeoutMs).long(session).buffer(password).bool(isReadOnly),
  );
  const [, , given, secret] = reply ? [reply.int(), reply.int(), reply.long(), reply.buffer()] : [];
  const emit = (name) => {
    world.on(id, () => socket.emit(name, new Error("reset")));
    return world.runFor(1);
  };
  return { socket, frames, call, emit, session: given, password: secret };
}

test("a connection over the limit of its address is closed, and one that fails makes room", async (t) => {
  const world = await open(1, { connectionsPerAddressMax: 2 });
  const [first, second] = [await connect(world, "n1"), await connect(world, "n1")];
  for (let i = 0; i < 3; i++) t.true((await connect(world, "n1")).socket.destroyed);
  for (const client of [first, second]) await client.call(op.exists, reading("/a", true));
  await first.emit("error");
  const third = await connect(world, "n1");
  t.is(await third.call(op.create, creating("/a")), code.ok);
  t.deepEqual([first.frames.length, second.frames.length], [0, 1], "the other client's watch stays");
  t.like(world.node("n1").metrics(), { connections: 2, sessions: 3 });
});

test("of two sessions only the silent one expires, and the server closes its latest connection", async (t) => {
  const world = await open(1);
  const active = await connect(world, "n1", { timeoutMs: 1_000 });
  const old = await connect(world, "n1", { timeoutMs: 2_000 });
  const silent = await connect(world, "n1", { before: old, timeoutMs: 2_000 });
  await old.emit("error");
  const closed = [];
  for (let i = 0; i < 10; i++) {
    await world.runFor(300);
    t.is(await active.call(op.ping), code.ok);
    closed.push(silent.socket.destroyed);
  }
  t.deepEqual([closed[4], closed[9]], [false, true]);
  t.is((await connect(world, "n1", { before: silent })).session, 0n);
  t.like(world.node("n1").metrics(), { connections: 1, sessions: 1 });
});

test("a request that is too long or incomplete closes its connection, and the session continues", async (t) => {
  const world = await open(1, { requestBytesMax: 1_024 });
  let client = await connect(world, "n1");
  const { session } = client;
  for (const length of [1_025, 3]) {
    world.on("n1", () => client.socket.sendFrame(new Uint8Array(length)));
    await world.runFor(10);
    t.true(client.socket.destroyed);
    client = await connect(world, "n1", { before: client });
    t.deepEqual([client.session, await client.call(op.create, creating(`/${length}`))], [session, code.ok]);
  }
});

test("a server without a majority closes connections, and closes read-only ones when the majority is back", async (t) => {
  const world = await open(3, { readOnly: true });
  const [short, long] = [await connect(world, "n1"), await connect(world, "n1", { timeoutMs: 10_000 })];
  await short.call(op.create, creating("/a"));
  const heal = world.partition(["n1"], ["n2", "n3"]);
  t.true(await world.until(() => short.socket.destroyed, 4_000));
  t.false(long.socket.destroyed);
  t.true((await connect(world, "n1")).socket.destroyed);
  const reader = await connect(world, "n1", { isReadOnly: true, timeoutMs: 1_000 });
  await world.runFor(1_000);
  t.is(await reader.call(op.getData, reading("/a")), code.ok);
  t.is(await reader.call(op.setData, setting("/a", "x")), code.notReadOnly);
  heal();
  t.true(await world.until(() => reader.socket.destroyed, 5_000));
  t.is(await (await connect(world, "n1")).call(op.setData, setting("/a", "x")), code.ok);
});

test("a diverged server closes its connections", async (t) => {
  const world = await open(3);
  const [client, other] = [await connect(world, "n1"), await connect(world, "n2")];
  const server = world.node("n1");
  Object.defineProperty(server, "status", { value: { ...server.status, isDiverged: true } });
  await world.runFor(200);
  t.deepEqual([client.socket.destroyed, other.socket.destroyed], [true, false]);
});

test("a stopped server has no connections and no timers", async (t) => {
  const world = await open(1);
  const client = await connect(world, "n1");
  await client.call(op.exists, reading("/a", true));
  const server = world.node("n1");
  world.on("n1", () => server[Symbol.asyncDispose]());
  await world.runFor(100);
  t.deepEqual([client.socket.destroyed, server.connections.size, [...server.watches.all()]], [true, 0, []]);
  const { events } = world;
  await world.runFor(10_000);
  t.deepEqual([world.events - events, world.failures], [0, []]);
});

test("a challenge of SASL is used once", (t) => {
  const login = new Authentication("127.0.0.1", { users: { ann: "secret" }, superDigest: "" });
  const step = () => login.saslStep(new Uint8Array())?.toString();
  const [first, refused, second] = [step(), step(), step()];
  t.is(refused, undefined);
  t.regex(second, /nonce=/);
  t.not(second, first);
  t.is(login.who.length, 1);
});

test("statistics of latency start again after a reset", (t) => {
  const latency = new Latency();
  for (const ms of [9, 1, 5]) latency.add(ms);
  t.like(latency, { min: 1, average: 5, max: 9 });
  latency.reset();
  for (const ms of [2, 4]) latency.add(ms);
  t.like(latency, { min: 2, average: 3, max: 4 });
});

test("a server that is opened again on the same host does not repeat the name of a connection", async (t) => {
  const first = await HeldServer.start({}, { async [Symbol.asyncDispose]() {} });
  const name = first.server.newName();
  await first.server[Symbol.asyncDispose]();
  const second = await HeldServer.start({}, {}, { random: first.host.random });
  t.not(second.server.newName(), name);
});

test("a client that writes more than the links can carry gets slower replies, and keeps its connection [slow]", async (t) => {
  const world = await open(3);
  const { socket, frames, call } = await connect(world, "n1", { timeoutMs: 6_000 });
  await call(op.create, creating("/a"));
  world.network.remodel(world.ids, { ...calmNetwork, bytesPerMs: 125 });
  const record = setting("/a", "x".repeat(10_000)).finish();
  const since = world.now;
  world.on("n1", () => {
    for (let xid = 1; xid <= 150; xid++)
      socket.sendFrame(new JuteWriter().int(xid).int(op.setData).raw(record).finish());
  });
  await world.until(() => frames.length === 150 || socket.destroyed, 30_000);
  const codes = frames.map((reply) => [reply.int(), reply.long(), reply.int()][2]);
  t.deepEqual([codes, socket.destroyed], [Array(150).fill(code.ok), false]);
  t.true(world.now - since > 10_000, "the burst has outlasted the session's timeout");
});
