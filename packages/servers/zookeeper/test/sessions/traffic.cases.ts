// What a server does at its limits, and while its log or its clients are slow.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { creating, reading, setting } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";
import { contents, machine } from "../support/machines.ts";

const range = (count) => Array.from({ length: count }, (_, i) => i);

test("requests of any size and number are answered in order, however slow the log and the clients are [slow]", async (t) => {
  const situations = new Situations(
    "a write is larger than an entry should be",
    "a client has more writes than fit into an entry",
    "clients share an entry",
    "the server stops reading",
    "the server stops answering",
    "an entry fails",
  );
  await forEachSeed(6, async ({ seed, pick, between, isLikely }) => {
    const requestBytesMax = pick([300_000, 1_048_575]);
    const held = await HeldServer.start({ requestBytesMax });
    const clients = range(3).map((i) =>
      Object.assign(held.client(), { path: `/${i}`, data: "", expected: [] }),
    );
    /** Each request expects the data that the client has written before it. */
    const request = (client, kind, size = 8) => {
      const { path, xid, data } = client;
      client.expected.push(kind === op.getData ? data : undefined);
      if (kind === op.setData) client.data = `${xid}`.padEnd(size, ".");
      const records = {
        [op.create]: () => creating(path),
        [op.setData]: () => setting(path, client.data),
        [op.getData]: () => reading(path),
        [op.sync]: () => new JuteWriter().text(path),
      };
      return client.encode(kind, records[kind]?.());
    };
    for (const client of clients) client.socket.push(request(client, op.create));
    // The other parts of the request have 22 bytes.
    const largest = requestBytesMax - 22;
    const bursts = [
      (client) => range(1_100).map(() => request(client, op.setData)),
      (client) => [8, largest, 270_000, 270_000, 8].map((size) => request(client, op.setData, size)),
      (client) => {
        client.isStalled = true;
        return [request(client, op.setData, 290_000), ...range(18).map(() => request(client, op.getData))];
      },
    ];
    for (let step = 0; step < 24; step++) {
      for (const client of clients) {
        const usual = () => request(client, pick([op.setData, op.setData, op.getData, op.sync, op.ping]));
        const isBurst = step === 2 && client === clients[0];
        const bytes = Buffer.concat(isBurst ? bursts[seed % 3](client) : range(between(0, 3)).map(usual));
        for (let at = 0, cuts = 0; at < bytes.length; cuts++) {
          const from = at;
          at += cuts > 4 ? bytes.length : pick([1, 3, 4, 20]);
          client.socket.push(bytes.subarray(from, at));
        }
        situations.reach("the server stops reading", client.socket.isPaused());
        situations.reach("the server stops answering", client.socket.writableLength > 65_536);
        ok(client.socket.writableLength < 65_536 + 400_000, "unsent replies are bounded");
      }
      await held.pass(0);
      for (const { command, finish, reject } of held.calls.splice(between(0, 1))) {
        const { writings = [] } = command;
        situations.reach("clients share an entry", writings.length > 1);
        for (const { operations } of writings) {
          const bytes = operations.reduce((sum, [, { length }]) => sum + length, 0);
          ok(
            operations.length <= 200 && (operations.length === 1 || bytes <= 524_288),
            "entries are bounded",
          );
          situations.reach("a write is larger than an entry should be", bytes > 524_288);
          situations.reach("a client has more writes than fit into an entry", operations.length === 200);
        }
        if (step < 20 || writings.length !== 1 || isLikely(0.5)) finish();
        else {
          situations.reach("an entry fails");
          clients[new JuteReader(writings[0].operations[0][1]).text()[1]].hasFailed = true;
          reject(new Error("no majority"));
        }
      }
    }
    for (const client of clients) client.catchUp();
    await held.settle();
    for (const { socket, replies, expected, hasFailed = false } of clients) {
      // After a write with an unknown outcome, the server must not go on with later requests.
      deepEqual([socket.destroyed, replies.length <= expected.length], [hasFailed, hasFailed]);
      ok(hasFailed || !socket.isPaused());
      for (const [i, { xid, error, record }] of replies.slice(1).entries()) {
        deepEqual([xid, error], [i + 1, code.ok]);
        if (expected[i] !== undefined)
          ok(Buffer.from(record.buffer()).toString() === expected[i], `reply ${xid}`);
      }
    }
  });
  t.deepEqual(situations.missed, []);
});

test("a single ping renews its session, also while the renewal of another session waits for the log", async (t) => {
  for (const isPending of [false, true]) {
    const held = await HeldServer.start();
    const [other, client] = [held.client(), held.client(1_000)];
    for (let i = 0; i < 6; i++) await held.settle(i && 100);
    other.send(op.ping);
    await held.pass(100);
    t.is(held.calls.length, 1);
    if (!isPending) await held.settle();
    client.send(op.ping);
    await held.settle();
    while (!client.socket.destroyed && held.now < 3_000) await held.settle(100);
    // The next tick renews the session at 700.
    t.is(held.now, 1_800);
  }
});

test("a client that leaves at any point is forgotten with all kinds of watches, and its session expires", async (t) => {
  let isComplete = false;
  for (let place = 0; !isComplete; place++) {
    const held = await HeldServer.start();
    const client = held.client(400);
    for (const [i, [type, record]] of [
      [op.getData, reading("/", true)],
      [op.getChildren, reading("/", true)],
      [op.exists, reading("/none", true)],
      [op.addWatch, new JuteWriter().text("/p").int(0)],
      [op.addWatch, new JuteWriter().text("/r").int(1)],
    ].entries()) {
      client.send(op.create, creating(`/${i}`, "", 1));
      client.send(type, record);
    }
    for (let i = 0; i < place; i++) {
      await held.pass(0);
      held.calls.shift()?.finish();
    }
    isComplete = client.replies.length >= 12;
    client.socket.destroy();
    await held.settle();
    t.deepEqual([held.server.connections.size, [...held.server.watches.all()]], [0, []], `${place}`);
    for (let i = 0; i < 6; i++) await held.settle(100);
    t.deepEqual([held.server.sessions.size, held.server.tree.ephemerals.size], [0, 0], `${place}`);
    t.true(place < 30);
  }
});

test("a snapshot of several records has every node as of its start, in whatever pieces it arrives [slow]", async (t) => {
  const held = await HeldServer.start();
  const client = held.client();
  for (const count of [999, 1_000, 1_001, 2_001]) {
    const { size } = held.server.tree.nodes;
    for (let i = size; i < count; i++) client.send(op.create, creating(`/${i}`, "x", i % 2));
    await held.settle();
    equal(held.server.tree.nodes.size, count);
    const [before, chunks] = [structuredClone(contents(held.machine)), held.machine.snapshot()];
    client.send(op.setData, setting("/998", `${count}`));
    await held.settle(100);
    const bytes = Buffer.concat([...chunks]);
    const other = machine();
    await other.restore(
      (async function* () {
        for (let at = 0, size = 1; at < bytes.length; at += size, size *= 3)
          yield bytes.subarray(at, at + size);
      })(),
    );
    t.notThrows(() => deepEqual(contents(other), before));
  }
});

test("a client that leaves while its replies are held back has no later request carried out", async (t) => {
  const held = await HeldServer.start();
  const client = await held.connect();
  await client.call(op.create, creating("/a", "x".repeat(1_000_000)));
  const listeners = () => client.socket.listenerCount("drain") + client.socket.listenerCount("close");
  const usual = listeners();
  for (const leaves of [false, true]) {
    client.isStalled = true;
    for (let i = 0; i < 6; i++) client.send(op.getData, reading("/a"));
    client.send(op.create, creating(`/${leaves}`));
    await held.settle();
    t.true(listeners() > usual);
    if (leaves) client.socket.destroy();
    else client.catchUp();
    await held.settle();
    t.deepEqual([held.server.tree.nodes.has(`/${leaves}`), listeners()], [!leaves, usual]);
  }
});
