// How sessions begin and end, and what a server does regularly.
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { creating, deleting, reading, readStat, setting } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";

const [ephemeral, container, withTtl] = [1, 4, 5];
const root = () => new JuteWriter().text("/");

async function wait(held, ms) {
  for (let left = ms; left > 0; left -= 100) await held.settle(100);
}

test("a session's timeout is within the limits, and only a client that sends the read-only flag gets one", async (t) => {
  for (const [options, asked, timeoutMs] of [
    [{}, 1, 400],
    [{}, 9_000, 4_000],
    [{ sessionMsMin: 50 }, 1, 50],
    [{ sessionMsMax: 5_000 }, 9_000, 5_000],
  ]) {
    const held = await HeldServer.start(options);
    t.like((await held.connect(asked)).welcome, { timeoutMs, readOnly: undefined });
    t.like((await held.connect(asked, { readOnly: true })).welcome, { timeoutMs, readOnly: false });
  }
});

test("sessions and connections have different ids at each server, after a restart, and if the clock goes back", async (t) => {
  const [sessions, names] = [[], []];
  for (const [id, epoch, later] of [
    ["1", 1, 0],
    ["1", 2, 1],
    ["2", 1, 0],
    ["255", 1, 0],
    ["c", 1, 0],
    ["d", 1, 0],
  ]) {
    const held = await HeldServer.start({ voters: ["1", "2", "c", "d"] }, {}, { id, epoch });
    for (const ms of [later, 0, -5, 5]) {
      held.wallOffset += ms;
      const { welcome } = await held.connect();
      sessions.push(welcome.session);
      names.push([...held.server.sessions.values()].at(-1).connection);
      const again = await held.connect(4_000, welcome);
      t.is(await again.errorOf(op.create, creating(`/${sessions.length}`, "", ephemeral)), code.ok, id);
    }
  }
  t.deepEqual([new Set(sessions).size, new Set(names).size], [24, 24]);
});

test("a client that has seen a later state is not served, and a wrong password does not disturb the session", async (t) => {
  const held = await HeldServer.start();
  const first = await held.connect();
  const wrong = await held.connect(4_000, { ...first.welcome, password: Buffer.alloc(16) });
  t.deepEqual([wrong.welcome.session, wrong.welcome.timeoutMs, wrong.socket.writableEnded], [0n, 0, true]);
  t.is(await first.errorOf(op.create, creating("/a")), code.ok);
  const ahead = await held.connect(4_000, { ...first.welcome, zxid: held.server.zxid + 2 });
  t.deepEqual([ahead.welcome, ahead.socket.destroyed], [undefined, true]);
  const level = await held.connect(4_000, { ...first.welcome, zxid: held.server.zxid + 1 });
  t.is(level.welcome.session, first.welcome.session);
  t.is(await first.errorOf(op.create, creating("/b")), undefined);
  t.deepEqual([first.socket.destroyed, held.server.tree.nodes.has("/b")], [true, false]);
});

test("a request that needs the log is answered only after it, holds back later ones, and fails with its connection", async (t) => {
  for (const [type, record] of [
    [op.sync, root()],
    [op.closeSession],
    [op.reconfig, root()],
    [op.setData, setting("/", "x")],
  ])
    for (const fails of [false, true]) {
      const held = await HeldServer.start();
      const client = await held.connect();
      client.send(type, record);
      client.send(op.getData, reading("/"));
      await held.pass(0);
      t.deepEqual([client.replies, held.calls.length], [[], 1]);
      if (fails) held.calls.pop().reject(new Error("no majority"));
      await held.settle();
      const isClosing = type === op.closeSession && !fails;
      t.deepEqual(
        [
          client.replies.length,
          client.socket.destroyed,
          client.socket.writableEnded,
          held.server.sessions.size,
        ],
        [fails ? 0 : isClosing ? 1 : 2, fails, isClosing, isClosing ? 0 : 1],
        `${type}`,
      );
    }
});

test("an unknown request ends the connection after its reply, and a malformed read does not", async (t) => {
  const held = await HeldServer.start();
  const client = await held.connect();
  t.is(await client.errorOf(op.getData), code.marshalling);
  for (const type of [999, op.create]) client.send(type, creating("/a"));
  await held.settle();
  t.like(client.replies, [{ error: code.unimplemented, zxid: -1n }]);
  t.deepEqual([client.replies.length, client.socket.writableEnded, held.server.zxid], [1, true, 1]);
});

test("a connection that asks for no session is closed after ten seconds, and each address has its own limit", async (t) => {
  const held = await HeldServer.start({ connectionsPerAddressMax: 1, sessionMsMax: 60_000 });
  const clients = [
    held.client(null, { address: "10.0.0.1" }),
    await held.connect(60_000, { address: "::ffff:10.0.0.1" }),
    await held.connect(60_000, { address: "10.0.0.2" }),
  ];
  const closedAfter = async (ms) => {
    await held.settle(ms);
    return clients.map(({ socket }) => socket.destroyed);
  };
  t.deepEqual(await closedAfter(10_000), [false, true, false]);
  t.deepEqual(await closedAfter(100), [true, true, false]);
  const unlimited = await HeldServer.start({ connectionsPerAddressMax: 0 });
  t.truthy((await unlimited.connect()).welcome);
});

test("without a leader, a server waits for its first election, and later sends clients away in time", async (t) => {
  const held = await HeldServer.start();
  held.status.leader = null;
  await wait(held, 1_000);
  const client = await held.connect(2_000);
  held.status.leader = "2";
  await wait(held, 200);
  held.status.leader = null;
  const isAdmittedAfter = async (ms) => {
    await wait(held, ms);
    return (await held.connect(2_000)).welcome !== undefined;
  };
  t.deepEqual([await isAdmittedAfter(500), await isAdmittedAfter(100)], [true, false]);
  await wait(held, 400);
  t.false(client.socket.destroyed);
  await wait(held, 100);
  t.true(client.socket.destroyed);
});

test("a read-only session never uses the log, and cannot go back in time", async (t) => {
  const held = await HeldServer.start({ readOnly: true });
  const { welcome } = await held.connect();
  held.status.leader = null;
  await wait(held, 200);
  t.false(held.server.isReadOnly, "an election is short");
  await wait(held, 100);
  const connect = (zxid) => held.connect(400, { ...welcome, readOnly: true, zxid });
  t.true((await connect(2)).socket.destroyed);
  const client = await connect(1);
  t.true(client.welcome.readOnly);
  for (const type of [op.sync, op.reconfig, op.multi, op.setAcl, op.createTtl])
    t.is(await client.errorOf(type, root()), code.notReadOnly);
  t.is(await client.errorOf(op.closeSession), code.ok);
  t.deepEqual([held.server.zxid, held.server.sessions.size], [1, 1]);
});

test("a renewal that fails is followed by the next one, and a silent client is not renewed", async (t) => {
  const held = await HeldServer.start();
  const client = await held.connect(600);
  for (let i = 0; i < 12; i++) {
    client.send(op.ping);
    await held.pass(100);
    if (i % 3 === 0) held.calls.pop().reject(new Error("no leader"));
    await held.settle();
  }
  t.false(client.socket.destroyed);
  await wait(held, 800);
  t.true(client.socket.destroyed);
});

test("only the leader deletes empty containers and expired nodes, by the wall clock, also after a failed attempt", async (t) => {
  const held = await HeldServer.start({ sweepMs: 1_000, ttls: true, sessionMsMax: 60_000 });
  const client = await held.connect(60_000);
  for (const path of ["/used", "/new"]) await client.call(op.create, creating(path, "", container));
  await client.call(op.create, creating("/used/child"));
  await client.call(op.delete, deleting("/used/child"));
  for (const ttl of [1, 2_500]) await client.call(op.createTtl, creating(`/${ttl}`, "", withTtl).long(ttl));
  const leftAfter = async (ms) => {
    await wait(held, ms);
    return [...held.server.tree.autoDeleted].join();
  };
  held.status.leader = "2";
  t.is(await leftAfter(1_000), "/used,/new,/1,/2500");
  held.status.leader = "1";
  await held.pass(100);
  held.calls.pop().reject(new Error("no majority"));
  t.deepEqual(
    [await leftAfter(900), await leftAfter(100), await leftAfter(1_000)],
    ["/used,/new,/1,/2500", "/new,/2500", "/new"],
  );
});

test("a server stops when its host fails, and passes the voters' weights to its log", async (t) => {
  const weights = [{ 1: 2 }];
  const held = await HeldServer.start({ weights });
  const client = await held.connect();
  held.host.failed.dispatchEvent(new Event("abort"));
  await held.settle();
  t.deepEqual([client.socket.destroyed, held.isClosed, held.timers.size], [true, true, 0]);
  t.deepEqual(held.weights, weights);
});

test("data that is null stays null through writes, failed transactions and snapshots", async (t) => {
  const held = await HeldServer.start({ quotas: true });
  const client = await held.connect();
  const { bytes } = held.server.tree;
  const acl = new JuteWriter().int(1).int(31).text("world").text("anyone").finish();
  await client.call(op.create, new JuteWriter().text("/a").buffer(null).raw(acl).int(0));
  await client.call(op.setData, setting("/a", "xyz"));
  await client.call(op.setData, new JuteWriter().text("/a").buffer(null).int(-1));
  const multi = new JuteWriter().int(op.delete).bool(false).int(-1).raw(deleting("/a").finish());
  multi.int(op.check).bool(false).int(-1).raw(deleting("/a").finish());
  await client.call(op.multi, multi.int(-1).bool(true).int(-1));
  t.is(held.server.tree.bytes, bytes + 2);
  await held.machine.restore(held.machine.snapshot());
  const { record } = await client.call(op.getData, reading("/a"));
  t.is(record.buffer(), null);
  t.like(readStat(record), { dataLength: 0, version: 2 });
});

test("clients can read the usage of a quota, and hard limits are enforced if enabled", async (t) => {
  for (const quotas of [true, false]) {
    const client = await (await HeldServer.start({ quotas })).connect();
    client.create = (...node) => client.call(op.create, creating(...node));
    const used = async () => {
      const { record } = await client.call(op.getData, reading("/zookeeper/quota/q/zookeeper_stats"));
      const data = Buffer.from(record.buffer()).toString();
      t.is(readStat(record).dataLength, data.length);
      return data;
    };
    await client.create("/q", "x");
    await client.create("/q/a", "123");
    await client.create("/zookeeper/quota/q");
    await client.create(
      "/zookeeper/quota/q/zookeeper_limits",
      "count=2,bytes=-1=;byteHardLimit=10;countHardLimit=3",
    );
    await client.create("/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0");
    t.is(await used(), "count=2,bytes=4");
    t.is((await client.create("/q/a/b", "1")).error, 0, "soft limits are not enforced");
    const refused = quotas ? -125 : 0;
    t.is((await client.create("/q/c")).error, refused);
    t.is((await client.call(op.setData, setting("/q/a", "1234567890"))).error, refused);
    t.is((await client.call(op.setData, setting("/q/a", "12"))).error, 0);
    await client.call(op.delete, deleting("/q/a/b"));
    t.is(await used(), quotas ? "count=2,bytes=3" : "count=3,bytes=3");
    await client.call(op.delete, deleting("/zookeeper/quota/q/zookeeper_limits"));
    t.is((await client.create("/q/d", "x".repeat(20))).error, 0);
  }
});

test("a watch fires before the reply to the write that changes its node", async (t) => {
  const client = await (await HeldServer.start()).connect();
  await client.call(op.getData, reading("/", true));
  await client.call(op.setData, setting("/", "x"));
  const [{ xid, record }] = client.replies;
  t.deepEqual([xid, record.int(), record.int(), record.text()], [-1, 3, 3, "/"]);
});

test("a session lasts while its client reads replies, although its pings are not read, and ends when it stops", async (t) => {
  const held = await HeldServer.start();
  const client = await held.connect(600);
  await client.call(op.create, creating("/a", "x".repeat(100_000)));
  client.isStalled = true;
  for (let i = 0; i < 1_100; i++) client.send(op.getData, reading("/a"));
  for (let i = 0; i < 20; i++) {
    await held.settle(100);
    client.unread?.();
  }
  t.deepEqual([client.socket.isPaused(), client.socket.destroyed], [true, false]);
  await wait(held, 900);
  t.true(client.socket.destroyed);
});

test("a failed renewal is repeated without another ping, but not beyond the session's timeout", async (t) => {
  for (const failures of [2, 8]) {
    const held = await HeldServer.start();
    const client = await held.connect(600);
    await wait(held, 200);
    client.send(op.ping);
    const renewals = () => held.calls.filter(({ command }) => command.sessions?.length > 0);
    for (let i = 0; i < failures; i++) {
      await held.pass(100);
      for (const call of renewals())
        held.calls.splice(held.calls.indexOf(call), 1)[0].reject(new Error("busy"));
    }
    await held.pass(100);
    t.is(renewals().length, failures === 2 ? 1 : 0);
  }
});

test("a session that reconnects to the same server loses its earlier connection", async (t) => {
  const held = await HeldServer.start();
  const first = await held.connect();
  const second = await held.connect(4_000, first.welcome);
  t.deepEqual([first.socket.destroyed, second.socket.destroyed], [true, false]);
  await second.errorOf(op.closeSession);
  t.is(await first.errorOf(op.getData, reading("/")), undefined);
});
