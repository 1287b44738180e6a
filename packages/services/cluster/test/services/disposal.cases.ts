// The program disposes of a service that belongs to its cluster.

import { defineObject } from "@coterie/objects";
import { Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { began, codeOf, Nodes, sleep } from "../support/nodes.ts";
import { dialerOf } from "../support/token-clients.ts";

const room = defineObject({
  initial: {},
  methods: { say: (object, text) => object.broadcast(text) },
});

async function alone(options = {}) {
  const nodes = new Nodes("disposal", ["a"]);
  await nodes.start("a", { founders: ["a"], ...options });
  await nodes.up("a");
  return nodes;
}

async function clientOf(node) {
  const { token } = await node.tokens.create({ name: "all", scopes: ["all"] });
  const { clock, random } = node.host;
  const dial = (signal) => dialerOf(node)(signal, token);
  return openClient(new Link({ clock, random: random.fork("link"), dial }), {});
}

for (const role of ["node", "client"])
  for (const shards of [undefined, 2])
    test(`disposing of the store of a ${role} ${shards ? "with" : "without"} shards ends only its open watches and leases`, async (t) => {
      const nodes = await alone(shards && { store: { shards } });
      await nodes.ask("a", async (node) => {
        const cluster = role === "node" ? node : await clientOf(node);
        const store = await cluster.store();
        t.is(Object.keys(node.status().groups).length > 2, !!shards);
        const objects = await cluster.objects({ room }, { leaseMs: 2_000 });
        const heard = objects.subscribe("room", "x");
        await heard.ready;
        const registered = async () => (await store.range({})).entries.filter(({ lease }) => lease);
        const before = await registered();
        t.true(before.length > 0);

        for (const close of [() => store.close(), () => store[Symbol.asyncDispose]()]) {
          const [waiting, unread] = [codeOf(store.watch("quiet").next()), store.watch("quiet")];
          const old = await store.lease({ ttlMs: 1_000 });
          await store.put("old", "", { lease: old });
          await close();
          t.false(old.lost.aborted);
          t.deepEqual([await waiting, await codeOf(unread.next())], ["COTERIE_STOPPED", "COTERIE_STOPPED"]);
          await using watch = store.watch("new");
          await using lease = await store.lease({ ttlMs: 1_000 });
          await store.put("new", "", { lease });
          t.is((await watch.next()).value.key, "new");
          await sleep(node, 3_000);
          t.deepEqual([await store.get("old"), (await store.get("new"))?.key], [null, "new"]);
          t.deepEqual([old.lost.aborted, lease.lost.aborted], [true, false]);
        }

        t.is(await cluster.store(), store);
        t.deepEqual(await registered(), before, "the objects keep their lease");
        await objects.get("room", "x").say("hello");
        t.is((await heard.next()).value.message, "hello");
        await node.ready();
        const last = codeOf(store.watch("quiet").next());
        await cluster.close();
        t.is(await last, "COTERIE_STOPPED");
        t.regex(await codeOf(store.get("new")), /STOPPED/);
      });
      // A client's warning is a process warning.
      t.is(nodes.warnings.length, role === "node" ? 1 : 0);
      for (const warning of nodes.warnings) t.regex(warning, /^Disposing of the store has ended/);
      t.deepEqual(nodes.world.failures, []);
    });

test("disposing of the store without open leases, and closing a cluster with one, gives no warning", async (t) => {
  const nodes = await alone();
  await nodes.ask("a", async (node) => {
    const store = await node.store();
    await store.close();
    await store.lease({ ttlMs: 1_000 });
    await node.close();
  });
  t.deepEqual(nodes.warnings, []);
});

const laterCalls = {
  coordination: [({ files }) => files.read("/a"), (one) => one.locks(), (one) => one.withLock("x", () => {})],
  queues: [(one) => one.names(), (one) => one.open("new"), (one) => one.existing("old").put(1)],
  documents: [(one) => one.open("note")],
};

for (const [name, calls] of Object.entries(laterCalls))
  test(`a node whose program has closed the service ${name} reports a problem, and errors name the cause`, async (t) => {
    const nodes = await began("closed service");
    const service = await nodes.ask("a", (node) => node[name]());
    await nodes.ask("a", () => service.close());
    await nodes.world.runFor(5_000);
    const cause = new RegExp(`The program has closed the service ${name} on node a`);
    const problemsOn = async (id) => JSON.stringify(await nodes.ask(id, (node) => node.inspector.problems()));
    for (const id of ["a", "b"]) t.regex(await problemsOn(id), cause);
    const failure = (id, call, message) => t.throwsAsync(nodes.ask(id, call), { message });
    if (name === "documents") t.deepEqual(nodes.world.node("a").host.health?.problems ?? [], []);
    else {
      await failure("a", (node) => node.ready({ timeoutMs: 500 }), cause);
      await failure("b", (node) => node.ready({ allVoters: true, timeoutMs: 500 }), /the vote of a does not/);
    }
    for (const call of calls) await failure("a", () => call(service), /closed/);
    await nodes.ask("a", async (node) => (await node.store()).put("greeting", "still here"));
    await nodes.ask("a", (node) => node.close());
    t.deepEqual(nodes.world.failures, []);
  });

test("closing the services just before their cluster is no problem", async (t) => {
  const nodes = await alone();
  await nodes.ask("a", async (node) => {
    const { tasks, ...others } = await node.services(["tasks", ...Object.keys(laterCalls)]);
    await tasks.drain();
    await t.throwsAsync(tasks.work("late", t.fail), { message: /drained/ });
    for (const service of [tasks, ...Object.values(others)]) await service.close();
    await node.close();
    await sleep(node, 3_000);
  });
  t.deepEqual(nodes.warnings, []);
});

test("the problem of a closed service ends with its cluster, so that the host can run another", async (t) => {
  const nodes = await began("closed service");
  await nodes.ask("a", async (node) => {
    await (await node.queues()).close();
    await sleep(node, 3_000);
    t.is(node.host.health.problems.length, 1);
    await node.close();
    t.deepEqual(node.host.health.problems, []);
  });
});
