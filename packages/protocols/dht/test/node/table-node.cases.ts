// What a table promises its callers about disks, limits, timeouts and stopping.

import { HandHosts } from "@coterie/gossip/test/hand-hosts";
import { jsonCodec } from "@coterie/host";
import { idle, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { createDht, createKademlia } from "../../src/index.ts";

const kinds = {
  members: (host, ids, options) => createDht(host, { members: [...ids], ...options }),
  kademlia: (host, ids, options) => createKademlia(host, { seeds: [`hand://${ids[0]}`], ...options }),
};

/** A table whose nodes have found each other. The first node is `a`. */
async function open(kind, ids, options = {}) {
  const hosts = new HandHosts();
  const start = (host, more) =>
    kinds[kind](host, ids, { codec: jsonCodec(), repairIntervalMs: 1_000, ...options, ...more });
  const table = { hosts, clock: hosts.clock, start, host: {}, finish: (call) => hosts.finish(call) };
  for (const id of ids) {
    table.host[id] = hosts.host(id);
    table[id] = await start(table.host[id]);
  }
  await hosts.clock.pass(2_000);
  return table;
}

for (const kind of Object.keys(kinds)) {
  test(`${kind}: a write is confirmed when a majority has it on disk, also if they already have it in memory`, async (t) => {
    const { clock, hosts, host, a } = await open(kind, "abc");
    for (const [i, id] of [..."abc"].entries())
      host[id].disk.before = (step) => step === "sync" && clock.sleep([10, 700, 3_000][i]);
    const write = outcomeOf(a.put("k", 1));
    await clock.pass(699);
    t.is(write.is, "pending");
    t.true(
      hosts.sent.filter(({ to, message }) => to === "b" && message.kind.value.entries?.length).length > 1,
    );
    await clock.pass(400);
    t.deepEqual(write.value.holders.toSorted(), ["a", "b"]);
  });

  test(`${kind}: the longest key and value are stored, sent and read again, and longer ones are refused`, async (t) => {
    const limits = { keyLengthMax: 2_000, valueBytesMax: 100, bytesMax: 2_200 };
    const { hosts, start, finish, a, b } = await open(kind, "ab", limits);
    const [key, value] = ["€".repeat(2_000), "x".repeat(96)];
    for (const wrong of ["", `${key}x`, 7]) await t.throwsAsync(a.put(wrong, 1), { code: "COTERIE_OPTION" });
    await t.throwsAsync(a.put(key, `${value}x`), { code: "DHT_VALUE_TOO_LARGE" });
    await t.throwsAsync(a.put(key, 1, { seen: "x" }), { message: /requires a table with siblings/ });
    await t.throwsAsync(a.put(key, 1, { signal: AbortSignal.abort() }), { name: "AbortError" });
    t.is((await finish(a.get(key))).value, undefined);
    await finish(a.put(key, value));
    await t.throwsAsync(finish(a.put("more", 1)), { code: "DHT_FULL" });
    for (const node of [a, b]) await node[Symbol.asyncDispose]();
    t.is((await start(hosts.host("b"))).metrics().bytes, 2_164);
  });

  for (const how of ["is disposed of", "has a failed disk"])
    test(`${kind}: a node that ${how} ends every call`, async (t) => {
      const { hosts, clock, host, a, b } = await open(kind, "ab");
      await hosts.finish(a.put("k", 1));
      await a[Symbol.asyncDispose]();
      const calls = [
        b.get("k"),
        b.put("k", 2),
        ...(kind === "kademlia" ? [b.lookup("k")] : []),
        b.leave(),
      ].map(outcomeOf);
      if (how === "is disposed of") await b[Symbol.asyncDispose]();
      else host.b.disk.before = (step) => step === "sync" && Promise.reject(new Error("the disk is gone"));
      await clock.pass(how === "is disposed of" ? 0 : 1_000);
      calls.push(outcomeOf(b.get("k")), outcomeOf(b.leave()));
      await idle();
      t.like(calls.slice(0, 2), Array(2).fill({ is: "StoppedError" }));
      t.like(calls.slice(-2), Array(2).fill({ is: "StoppedError" }));
      if (how === "is disposed of") t.like(calls, Array(calls.length).fill({ is: "StoppedError" }));
      t.is(host.b.failed.aborted, how !== "is disposed of");
      await b[Symbol.asyncDispose]().catch(() => {});
      await idle();
      t.deepEqual([clock.alarms.size, host.b.channels.size], [0, 0]);
    });

  test(`${kind}: a call that is aborted or times out is forgotten at once, although no node answers`, async (t) => {
    const { hosts, clock, a } = await open(kind, "abc");
    hosts.loses = () => true;
    const stop = new AbortController();
    const calls = [{ signal: stop.signal }, { timeoutMs: 50 }].flatMap((wait) =>
      [a.get("k", wait), a.put("k", 1, wait)].map(outcomeOf),
    );
    await clock.pass(10);
    t.is(a.metrics().calls, 4);
    stop.abort();
    await clock.pass(10);
    t.is(a.metrics().calls, 2);
    await clock.pass(50);
    t.is(a.metrics().calls, 0);
    t.false(calls.some(({ is }) => is === "pending" || is === "done"));
  });

  test(`${kind}: leave waits for the other nodes, also for two callers, but not on the only node`, async (t) => {
    const { hosts, clock, finish, a, b } = await open(kind, "abc", { copies: 1 });
    for (let i = 0; i < 12; i++) await finish(a.put(`${i}`, i));
    await clock.pass(2_000);
    t.true(b.metrics().entries > 0);
    hosts.loses = ({ from, message }) => from === "b" && ["write", "store"].includes(message.kind.$case);
    const calls = [1_500, 60_000, 60_000].map((timeoutMs) => outcomeOf(b.leave({ timeoutMs })));
    await clock.pass(2_000);
    t.like(calls, [{ is: "TimeoutError" }, { is: "pending" }, { is: "pending" }]);
    hosts.loses = () => false;
    await clock.pass(6_000);
    t.like(calls.slice(1), [{ is: "done" }, { is: "done" }]);
    await (await open(kind, "a")).a.leave();
  });

  test(`${kind}: a restarted node continues its timestamps and request numbers, although its clock was set back`, async (t) => {
    const { hosts, clock, start, finish, a } = await open(kind, "a");
    const lastWrite = () => hosts.sent.findLast(({ message }) => message.kind.value.entries?.length).message;
    await finish(a.put("early", 1));
    await clock.pass(10);
    await finish(a.put("late", 1));
    const before = lastWrite();
    await a[Symbol.asyncDispose]();
    const again = await start(
      hosts.host("a", { clock: Object.create(clock, { wall: { value: () => 5_000 } }) }),
    );
    await finish(again.put("other", 1));
    const [old, { wallMs, logical, writer }] = [before, lastWrite()].map(
      ({ kind }) => kind.value.entries[0].stamp,
    );
    t.deepEqual([wallMs, logical > old.logical, writer], [old.wallMs, true, "a#2"]);
    t.true(lastWrite().number - before.number > 2 ** 29);
  });
}

test("tables of different names, kinds and formats on one host keep their own values [slow]", async (t) => {
  const hosts = new HandHosts();
  const variants = Object.values(kinds).flatMap((create) =>
    [{}, { name: "other" }, { siblings: true }].map((options) => (host) => create(host, "a", options)),
  );
  for (const isFirst of [true, false]) {
    const host = hosts.host("a");
    const tables = await Promise.all(variants.map((create) => create(host)));
    if (isFirst) await hosts.finish(Promise.all(tables.map((table, i) => table.put("k", i))));
    const found = await hosts.finish(Promise.all(tables.map((table) => table.get("k"))));
    t.is(found.map(({ values }) => values).join(), "0,1,2,3,4,5");
    for (const table of tables) await table[Symbol.asyncDispose]();
  }
});

test("a table that cannot be opened frees its name, and one that is closed its files", async (t) => {
  const host = new HandHosts().host("a");
  host.disk.before = () => Promise.reject(new Error("no disk"));
  await t.throwsAsync(kinds.members(host, "a"));
  const steps = [];
  host.disk.before = (step) => steps.push(step);
  const table = await kinds.members(host, "a");
  steps.length = 0;
  await table[Symbol.asyncDispose]();
  t.true(steps.includes("close") || steps.includes(Symbol.asyncDispose));
});

test("a write that reads first has one timeout for both steps", async (t) => {
  for (const options of [{ siblings: true }, { merge: Math.max }]) {
    const { hosts, clock, a } = await open("members", "ab", options);
    const begunAt = clock.now();
    hosts.loses = ({ message }) => message.kind.$case === "write" || clock.now() < begunAt + 500;
    const write = outcomeOf(a.put("k", 1, { timeoutMs: 1_000 }));
    await clock.pass(1_000);
    t.like(write.error, { code: "DHT_TOO_FEW_HOLDERS", mayCommit: true });
  }
});

test("a merge that changes its arguments does not change the stored value", async (t) => {
  const codec = { encode: (bytes) => ({ finish: () => bytes.slice() }), decode: (bytes) => bytes };
  const merge = (one, other) => {
    one.fill(9);
    other.fill(9);
    return new Uint8Array(11);
  };
  const { a, finish } = await open("members", "a", { codec, merge, valueBytesMax: 10 });
  await finish(a.put("k", Uint8Array.of(1)));
  await t.throwsAsync(finish(a.put("k", Uint8Array.of(2), { timeoutMs: 100 })));
  t.deepEqual([...(await finish(a.get("k"))).value], [1]);
});

test("a merge that throws or grows too long refuses the write, and keeps the value", async (t) => {
  const merge = (one, other) => {
    if (one === "!") throw new Error("this test's merge fails");
    return [...new Set(one + other)].sort().join("");
  };
  const { finish, a } = await open("members", "a", { merge, valueBytesMax: 8 });
  for (const value of ["ab", "cd"]) await finish(a.put("k", value));
  for (const value of ["e", "!"]) await t.throwsAsync(finish(a.put("k", value)), { code: "DHT_FULL" });
  t.is((await finish(a.get("k"))).value, "abcd");
  await t.throwsAsync(a.put("k", "a", { ttlMs: 5 }), { message: /without merge/ });
});

test("a value that expires while its read is under way is not returned", async (t) => {
  const { hosts, clock, finish, a } = await open("members", "ab");
  await finish(a.put("k", 1, { ttlMs: 100 }));
  hosts.loses = ({ to }) => to === "b";
  const read = outcomeOf(a.get("k"));
  await clock.pass(1);
  hosts.loses = () => false;
  await clock.pass(500);
  t.deepEqual(read.value.values, []);
});

test("siblings are in the order of their writes, an empty seen replaces none, and an invalid one is refused", async (t) => {
  const { clock, finish, a, b } = await open("members", "ab", { siblings: true });
  for (const [node, value] of [
    [b, 1],
    [a, 2],
  ]) {
    await finish(node.put("k", value, { seen: "" }));
    await clock.pass(5);
  }
  t.like(await finish(a.get("k")), { value: 2, values: [1, 2] });
  await t.throwsAsync(a.put("k", 3, { seen: "Cv8" }), { code: "COTERIE_OPTION" });
});

test("a value that cannot be decoded fails only its read", async (t) => {
  const codec = { ...jsonCodec(), decode: () => JSON.parse("no") };
  const { finish, a } = await open("members", "a", { codec });
  await finish(a.put("k", 1));
  await t.throwsAsync(finish(a.get("k")), { name: "UndecodableValueError" });
  await finish(a.delete("k"));
});

test("a table keeps its last members while their function fails", async (t) => {
  let members = () => ["a", "b"];
  const { clock, a, host } = await open("members", "ab", {
    members: () => members(),
    membersIntervalMs: 1_000,
  });
  for (members of [() => undefined, () => [{ id: "a" }]]) {
    await clock.pass(1_000);
    t.deepEqual([a.metrics().members, host.a.failed.aborted], [2, false]);
  }
});

test("kademlia: a seed is asked until it answers and once a minute after that, an invalid one only once", async (t) => {
  const hosts = new HandHosts();
  const host = hosts.host("b");
  const b = await createKademlia(host, {
    seeds: ["hand://a", "nonsense", "hand://b"],
    repairIntervalMs: 600_000,
  });
  const write = outcomeOf(b.put("k", 1));
  await hosts.clock.pass(250);
  t.is(write.is, "pending", "a node that has found no other does not found a table of its own");
  await createKademlia(hosts.host("a"), { seeds: [], repairIntervalMs: 600_000 });
  await hosts.clock.pass(61_000);
  const count = (call) => host.calls.filter((one) => one === call).length;
  t.deepEqual(
    ["hand://a", "nonsense", "hand://b"].map((seed) => count(`discover ${seed}`)),
    [5, 1, 0],
  );
  t.deepEqual([write.is, host.warnings.length, count("connect a hand://a")], ["done", 1, 1]);
});

test("kademlia: an invalid address does not stop a node, and a node that is gone for long is disconnected", async (t) => {
  const { clock, host, a, b } = await open("kademlia", "ab", { repairIntervalMs: 200_000 });
  host.a.channels.values().next().value.receiver("c", { address: "nonsense" });
  await b[Symbol.asyncDispose]();
  await clock.pass(1_100_000);
  t.deepEqual(host.a.calls.filter((call) => call.startsWith("disconnect")).sort(), [
    "disconnect b",
    "disconnect c",
  ]);
  t.is(a.metrics().contacts, 0);
});

test("each later write of a merged value follows the last deletion, so that no older value returns", async (t) => {
  const merge = (one, other) => [...new Set([...one, ...other])].sort();
  const { hosts, clock, finish, a } = await open("members", "abc", { merge, repairIntervalMs: 600_000 });
  const without = (id) => {
    hosts.loses = ({ from, to }) => from === id || to === id;
  };
  await finish(a.put("k", ["deleted"]));
  await clock.pass(10);
  without("c");
  await finish(a.delete("k"));
  await finish(a.put("k", ["first"]));
  await finish(a.put("k", ["second"]));
  const writes = hosts.sent.filter(({ message }) => message.kind.$case === "write");
  const [deletion] = writes.flatMap(({ message }) => message.kind.value.entries).filter((one) => one.deleted);
  t.deepEqual(writes.at(-1).message.kind.value.entries[0].after, deletion.stamp);
  without("b");
  t.deepEqual((await finish(a.get("k"))).value, ["first", "second"]);
});

for (const [name, options] of Object.entries({
  siblings: { siblings: true },
  merge: { merge: (one, other) => [...new Set([...one, ...other])].sort() },
}))
  test(`${name}: a former owner hands over the earlier of two concurrent writes, but no deleted value`, async (t) => {
    const hosts = new HandHosts();
    let isSplit = false;
    const start = (id) =>
      createDht(hosts.host(id), { ...options, copies: 1, members: () => (isSplit ? [id] : ["a", "b"]) });
    const [a, b, keys] = [await start("a"), await start("b"), [..."stuvwxyz"]];
    const forAll = (call) => hosts.finish(Promise.all(keys.map(call)));
    const read = () => forAll(async (key) => (await a.get(key)).values.flat().join());
    const split = async (is) => {
      isSplit = is;
      if (is) await hosts.finish(Promise.all([a.acceptLoss(), b.acceptLoss()]));
      await hosts.clock.pass(3_000);
    };
    await split(false);
    await split(true);
    await forAll((key) => a.put(key, [1]));
    await hosts.clock.pass(10);
    await forAll((key) => b.put(key, [2]));
    await split(false);
    t.deepEqual(await read(), Array(8).fill("1,2"));
    if (name === "siblings") return;
    await split(true);
    await forAll((key) => a.put(key, [3]));
    await hosts.clock.pass(10);
    await forAll((key) => b.delete(key).then(() => b.put(key, [4])));
    await split(false);
    t.deepEqual(await read(), Array(8).fill("4"));
  });

test("kademlia: a host that has closed its table stays connected while other protocols hear it", async (t) => {
  const { clock, host, b, c } = await open("kademlia", "abc", { repairIntervalMs: 200_000 });
  host.a.transport.link = (node) => ({ silentMs: node === "b" ? 30_000 : 700_000, queuedBytes: 0 });
  for (const table of [b, c]) await table[Symbol.asyncDispose]();
  await clock.pass(1_100_000);
  t.deepEqual(
    host.a.calls.filter((call) => call.startsWith("disconnect")),
    ["disconnect c"],
  );
});

test("kademlia: leave waits for a seed after a restart, unless the node has no values", async (t) => {
  const { hosts, clock, start, finish, a, b } = await open("kademlia", "ab", { copies: 1 });
  for (let i = 0; i < 12; i++) await finish(a.put(`${i}`, i));
  t.true(a.metrics().entries < 12);
  await b[Symbol.asyncDispose]();
  const host = hosts.host("b");
  host.transport.discover = () => clock.sleep(10).then(() => "a");
  await finish((await start(host)).leave());
  t.is(a.metrics().entries, 12);
  await (await start(hosts.host("c"), { seeds: ["hand://absent"] })).leave();
});

test("kademlia: a timeout says if the seeds lead only to the node itself, and its advice works", async (t) => {
  const hosts = new HandHosts();
  const start = (id, seeds) => {
    const host = hosts.host(id);
    const discover = host.transport.discover.bind(host.transport);
    host.transport.discover = async (seed, wait) => (seed === "hand://alias" ? id : discover(seed, wait));
    return createKademlia(host, { seeds, timeoutMs: 1_000 });
  };
  const a = await start("a", ["hand://alias"]);
  for (const call of [() => a.put("k", 1), () => a.get("k")])
    await t.throwsAsync(hosts.finish(call()), {
      code: "DHT_TOO_FEW_HOLDERS",
      message: /seeds hand:..alias lead only to this node itself\. Add another/,
    });
  const mixed = await start("c", ["hand://alias", "hand://absent"]);
  t.notRegex((await t.throwsAsync(hosts.finish(mixed.get("k")))).message, /itself/);
  await start("b", ["hand://a"]);
  await hosts.finish(a.put("k", 2));
  await hosts.finish((await start("d", [])).put("k", 3));
});

for (const [late, which] of Object.entries({ c: "has missed writes", d: "is new" }))
  test(`after all nodes were off for long, a node that ${which} erases no values and restores no deleted ones`, async (t) => {
    const { hosts, clock, start, finish, a, b, c } = await open("members", "abc", { keepDeletedMs: 60_000 });
    const keys = [..."stuvwxyz"];
    // Real wall clocks give whole numbers.
    const wall = clock.wall.bind(clock);
    clock.wall = () => Math.floor(wall());
    await finish(a.put("deleted", 1));
    if (late === "c") await c[Symbol.asyncDispose]();
    for (const key of keys) await finish(a.put(key, key));
    await finish(a.delete("deleted"));
    for (const table of [a, b, c]) await table[Symbol.asyncDispose]();
    await clock.pass(100_000);
    const members = [...new Set(`abc${late}`)];
    const tables = [];
    for (const id of members) {
      tables.push(await start(hosts.host(id), { members }));
      await clock.pass(4_100);
    }
    const found = await finish(Promise.all([...keys, "deleted"].map((key) => tables[0].get(key))));
    t.deepEqual(
      found.map(({ value }) => value),
      [...keys, undefined],
    );
  });

test("kademlia: a write does not stay behind on a node that has left", async (t) => {
  const { finish, a, b } = await open("kademlia", "ab", { copies: 1 });
  await finish(b.leave());
  for (let i = 0; i < 24; i++) t.deepEqual((await finish([a, b][i % 2].put(`${i >> 1}`, i))).holders, ["a"]);
});

for (const others of ["have deleted the keys", "were off too", "are lost"])
  test(`two nodes that meet each other first after a long outage, while the others ${others}`, async (t) => {
    const hosts = new HandHosts();
    const { clock } = hosts;
    const wall = clock.wall.bind(clock);
    clock.wall = () => Math.floor(wall());
    let sides = ["abcde"];
    const sideOf = (id) => [...(sides.find((side) => side.includes(id)) ?? id)];
    hosts.loses = ({ from, to }) => !sideOf(from).includes(to);
    const options = { keepDeletedMs: 60_000, repairIntervalMs: 10_000, membersIntervalMs: 1_000 };
    const keys = Array.from({ length: 30 }, (_, i) => `k${i}`);
    const tables = {};
    const start = async (ids) => {
      for (const id of ids)
        tables[id] = await createDht(hosts.host(id), { ...options, members: () => sideOf(id) });
      await clock.pass(1_500);
    };
    const forAll = (call) => hosts.finish(Promise.all(keys.map(call)));
    const isDeleted = others === "have deleted the keys";
    await start("abcde");
    await forAll((key) => tables.a.put(key, 1));
    const keptByTwo = await forAll(async (key) =>
      (await tables.a.owners(key)).some((id) => "de".includes(id)),
    );
    for (const id of isDeleted ? "de" : "abcde") await tables[id][Symbol.asyncDispose]();
    sides = ["abc", "de"];
    await clock.pass(5_000);
    if (isDeleted) await forAll((key) => tables.a.delete(key));
    await clock.pass(100_000);
    await start("ed");
    if (others === "are lost") await hosts.finish(tables.d.acceptLoss());
    else sides = ["abcde"];
    if (others === "were off too") await start("abc");
    await clock.pass(15_000);
    t.deepEqual(
      await forAll(async (key) => (await tables.d.get(key)).value === 1),
      keptByTwo.map((isKept) => others === "were off too" || (others === "are lost" && isKept)),
    );
  });
