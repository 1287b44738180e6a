// The hooks of connections, and broadcasts for some clients, over real WebSockets.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@coterie/test-support";
import test from "ava";
import { z } from "zod";
import { RefusedError } from "../../src/gateway/index.ts";
import { defineObject } from "../../src/index.ts";
import { client, rawPage, served } from "../support/gateway.ts";
import { testObjects } from "../support/memory-objects.ts";

/** The test's `before` runs inside each hook. `leases` are those of the gateways' hooks, and of presence. */
async function started(t, before = (_hook, _connection): unknown => undefined, options = {}) {
  const hook = (name) => async (object, connection) => {
    object.state.log.push(`${name} ${connection.user}`);
    if (name === "in") object.state.open[connection.id] = connection.tags;
    else delete object.state.open[connection.id];
    object.broadcastTo({ users: [connection.user] }, `${name} for ${connection.user}`);
    await before(name, connection);
  };
  const counter = defineObject({
    initial: { log: [], open: {} },
    onConnect: hook("in"),
    onDisconnect: hook("out"),
    methods: {
      read: ({ state }) => state,
      note: ({ state }, text) => void state.log.push(text),
      tell: ({ broadcastTo }, audience, text) => broadcastTo(audience, text),
    },
    browser: { read: true, note: z.string() },
  });
  const objects = await testObjects({ counter }, options);
  const [errors, leases] = [[], []];
  const lease = objects.store.lease.bind(objects.store);
  objects.store.lease = async (given) => leases[leases.push(await lease(given)) - 1];
  const serve = (more = {}) =>
    served(t, objects, {
      authorize: ({ token }) => ({
        rights: "write",
        user: token.split(":")[0],
        tags: token.split(":").slice(1),
      }),
      onError: (error) => errors.push(error.message),
      ...more,
    });
  const open = (url, token, more = {}) => {
    const heard = [];
    const listeners = { onMessage: (text) => heard.push(text), onGap: () => heard.push("gap") };
    return Object.assign(client(t, url, { token }).open("counter", "a", { ...listeners, ...more }), {
      heard,
    });
  };
  t.teardown(() => objects[Symbol.asyncDispose]());
  const room = objects.get("counter", "a");
  const log = async () => (await room.read()).log.join();
  const keys = async (kind) =>
    (await objects.store.range({ prefix: `$objects/presence/["counter"]/${kind}` })).entries.length;
  return { objects, room, serve, open, log, keys, errors, leases };
}

test("onConnect runs before the load, and onDisconnect gets the same connection", async (t) => {
  const { room, serve, open, log, keys } = await started(t);
  const { url } = await serve();
  let loaded: unknown;
  const ada = open(url, "ada:staff", { load: "read", onLoad: ({ open }) => (loaded = Object.values(open)) });
  await until(() => ada.status === "online");
  t.deepEqual(loaded, [["staff"]]);
  const bob = open(url, "bob");
  await until(() => bob.heard.length > 0);
  t.deepEqual([ada.heard, bob.heard], [[], ["in for bob"]]);
  ada.close();
  bob.close();
  await until(async () => (await keys("connections")) === 0);
  t.is(await log(), "in ada,in bob,out ada,out bob");
  t.deepEqual((await room.read()).open, {});
});

test("a client that onConnect refuses makes no call, and has no onDisconnect", async (t) => {
  const gate = Promise.withResolvers();
  const { serve, open, log, keys, errors } = await started(t, async () => {
    await gate.promise;
    throw new RefusedError("The room is full.");
  });
  const { url } = await serve();
  const early = await rawPage(t, url);
  early.open(1);
  await until(async () => (await keys("connections")) === 1);
  early.send({ kind: "call", channel: 1, id: 1, method: "note", argument: "too early" });
  await until(() => early.ofKind("error").length === 1);
  gate.resolve();
  await t.throwsAsync(open(url, "ada").call("read"), { code: "refused", message: "The room is full." });
  await until(async () => (await keys("connections")) === 0);
  t.deepEqual([await log(), errors], ["", []]);
});

test("a client that leaves during onConnect gets its onDisconnect", async (t) => {
  const gate = Promise.withResolvers();
  let hasBegun = false;
  const { serve, open, log, keys } = await started(t, () => {
    hasBegun = true;
    return gate.promise;
  });
  const { url, gateway } = await serve();
  const ada = open(url, "ada");
  await until(() => hasBegun);
  ada.close();
  await until(() => gateway.metrics().openObjects === 0);
  gate.resolve();
  await until(async () => (await keys("connections")) === 0);
  t.regex(await log(), /^(in ada,out ada)?$/);
});

test("hooks in one commit see each other, and a late onConnect does nothing", async (t) => {
  const { objects, log, keys } = await started(t);
  const value = JSON.stringify({ name: "a", caller: "{}", isConnected: false });
  await objects.store.put('$objects/presence/["counter"]/connections/g.1', value);
  const call = (method) => objects.call("counter", "a", method, ["g.1", true], { caller: { user: "ada" } });
  const methods = ["connect", "connect", "disconnect", "disconnect", "connect"];
  const results = await Promise.all(methods.map((method) => call(`coterie:${method}`)));
  t.deepEqual([await log(), results.at(-1), await keys("")], ["in ada,out ada", null, 0]);
});

test("the nodes end the connections of a gateway that has died, and of one that has closed [slow]", async (t) => {
  const { room, serve, open, log, keys, leases } = await started(t);
  const [dying, closing] = [await serve({ presenceTtlMs: 4_000 }), await serve({ presenceTtlMs: 60_000 })];
  const crowd = Array.from({ length: 105 }, () => open(dying.url, ""));
  await until(() => crowd.every(({ status }) => status === "online"));
  const [lease] = leases;
  const bob = open(closing.url, "bob");
  await until(() => bob.status === "online");
  // The gateway does nothing further: it neither renews the lease nor notices its end.
  lease.stop();
  await until(async () => (await keys("connections")) === 1);
  t.is(Object.keys((await room.read()).open).length, 1);
  t.is(dying.gateway.metrics().openObjects, 105);
  await closing.gateway[Symbol.asyncDispose]();
  await until(async () => (await keys("")) === 0);
  t.deepEqual((await room.read()).open, {});
  t.is((await log()).match(/out/g).length, 106);
});

test("a gateway that loses its lease lets its clients connect again", async (t) => {
  const { objects, room, serve, open, log } = await started(t);
  const [lease, lost] = [objects.store.lease, new AbortController()];
  objects.store.lease = async (given) => {
    objects.store.lease = lease;
    return Object.defineProperty(await lease(given), "lost", { value: lost.signal });
  };
  const ada = open((await serve()).url, "ada");
  await until(() => ada.status === "online");
  const [before] = Object.keys((await room.read()).open);
  lost.abort();
  await until(async () => (await log()).split(",").sort().join() === "in ada,in ada,out ada");
  t.notDeepEqual(Object.keys((await room.read()).open), [before]);
});

test("an onDisconnect that throws runs three times, and is reported [slow]", async (t) => {
  const { serve, open, log, keys, errors } = await started(t, (hook) => {
    if (hook === "out") throw new Error("broken");
  });
  const ada = open((await serve()).url, "ada");
  await until(() => ada.status === "online");
  ada.close();
  await until(async () => (await keys("connections")) === 0);
  t.deepEqual([await log(), errors], ["in ada", ["broken", "broken", "broken"]]);
});

test("a broadcast reaches only its audience, also after a reconnect [slow]", async (t) => {
  const { objects, room, serve, open } = await started(t);
  const { url, cut, state } = await serve();
  const pages = ["ada", "bob:staff", "eve:staff", ""].map((token) => open(url, token));
  const tellAll = async (round) => {
    await room.tell({ users: ["ada", ""] }, `users ${round}`);
    await room.tell({ users: ["ada"], tags: ["staff"], exceptUsers: ["eve"] }, `mixed ${round}`);
    await room.tell({ users: [] }, `none ${round}`);
    await room.tell({ exceptUsers: [] }, `all ${round}`);
  };
  await until(() => pages.every(({ status }) => status === "online"));
  await tellAll(1);
  await until(() => pages.every(({ heard }) => heard.includes("all 1")));
  cut(true);
  await until(() => pages.every(({ status }) => status === "connecting"));
  await tellAll(2);
  state.isDown = false;
  await until(() => pages.every(({ heard }) => heard.includes("all 2")));
  t.deepEqual(
    pages.map(({ heard }) => heard.filter((text) => !text.includes(" for")).join()),
    [
      "users 1,mixed 1,all 1,users 2,mixed 2,all 2",
      "mixed 1,all 1,mixed 2,all 2",
      "all 1,all 2",
      "all 1,all 2",
    ],
  );
  await using all = objects.subscribe("counter", "a", { after: 4 });
  t.deepEqual((await all.next()).value, {
    sequence: 5,
    message: "users 1",
    audience: { users: ["ada", ""] },
  });
  for (const wrong of [undefined, {}, { users: undefined }, { users: "ada" }, { user: ["ada"] }, ["ada"]])
    await t.throwsAsync(room.tell(wrong, "secret"), {
      name: "ObjectOptionError",
      message: /broadcastTo takes/,
    });
});

test("broadcasts for other clients cause no gap after a reconnect [slow]", async (t) => {
  const { room, serve, open } = await started(t, undefined, { broadcastsKept: 10 });
  const { url, cut } = await serve();
  const ada = open(url, "ada");
  await until(() => ada.status === "online");
  for (let count = 0; count < 30; count++)
    await room.tell({ users: ["bob"] }, "private").then(() => sleep(1));
  await until(() => ada.sequence === 31);
  cut();
  await until(() => ada.heard.length === 3);
  t.deepEqual(ada.heard.sort(), ["in for ada", "in for ada", "out for ada"]);
});

test("with only onDisconnect, a connection creates no object, and the hook can delete the object", async (t) => {
  const counter = defineObject({
    initial: 0,
    onDisconnect: (object) => object.delete(),
    methods: { add: (object) => ++object.state },
    browser: { add: true },
  });
  await using objects = await testObjects({ counter });
  const page = client(t, (await served(t, objects)).url).open("counter", "a");
  await until(() => page.status === "online");
  t.deepEqual(await objects.list("counter"), []);
  t.is(await page.call("add"), 1);
  page.close();
  await until(async () => (await objects.list("counter")).length === 0);
  t.deepEqual(
    (await objects.store.range({ prefix: '$objects/presence/["counter"]/connections/' })).entries,
    [],
  );
});
