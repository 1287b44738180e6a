import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import * as fc from "fast-check";
import { z } from "zod";
import { defineObject } from "../../src/index.ts";
import { namedWorkflows } from "../../src/remote/index.ts";
import { messageFields } from "../../src/remote/valid.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { box, owners, withClients } from "../support/clients.ts";
import { resultOf, searchRuns, streamOf } from "../support/runs.ts";

const denied = { code: "COTERIE_ACCESS_DENIED" };
const calls = { runs: false };
const order = (version = 1) =>
  defineWorkflow({ version, run: async (run, input) => [version, input, await run.waitForEvent("paid")] });

test("clients: runs start, get events and are cancelled while no worker is up, and take the worker's version [slow]", async (t) => {
  const { ask, open, call, world, warnings } = await withClients({ web: "n2", worker: "n1" });
  await open("web", { order: order(), box }, calls);
  await ask("n1", async (_, place) => {
    place.objects = await namedWorkflows(place.host, place.store);
  });
  const starts = [await call("web", "order", "a", "start", 1), await call("n1", "order", "a", "start", 2)];
  t.deepEqual(starts, [true, false]);
  t.true(await call("n1", "order", "a", "send", "paid", new Date(5)));
  t.true(await call("n1", "order", "b", "start"));
  t.true(await call("web", "order", "b", "cancel", "no"));
  t.like(await call("web", "order", "a", "inspect"), { status: "running", events: ["paid"] });
  await t.throwsAsync(call("n1", "order", "c", "send", "paid"), { code: "WORKFLOW_NOT_FOUND" });
  await t.throwsAsync(call("web", "box", "a", "add"), { message: /No running process defines box/ });
  t.regex(warnings.join(), /order\/\w and 1 more cannot continue/);

  await open("worker", { order: order(3), box });
  t.deepEqual(await ask("n1", (objects) => resultOf(objects, "order", "a")), [3, 1, new Date(5)]);
  await t.throwsAsync(
    ask("web", (objects) => resultOf(objects, "order", "b")),
    { code: "WORKFLOW_CANCELLED" },
  );
  await t.throwsAsync(call("n1", "box", "a", "start"), { message: /box is not a workflow/ });

  world.crash("worker");
  t.true(await ask("web", (objects) => objects.get("order", "d", { timeoutMs: 4_000 }).start(4)));
  t.is(world.node("web").objects.metrics().objects_nodes, 1, "the killed worker is still listed");
});

test("clients: one that only calls is not listed, writes nothing, and falls silent [slow]", async (t) => {
  const { open, call, world, revision, steer } = await withClients({ web: "n2", worker: "n1" });
  const before = revision();
  await open("web", { box }, calls);
  t.is(revision(), before);
  await open("worker", { box });
  t.is(await call("web", "box", "a", "where"), "worker");
  await world.runFor(11_000);
  const { link, objects } = world.node("web");
  const { calls_total } = link.metrics();
  await world.runFor(60_000);
  t.like(link.metrics(), { calls_total, calls_open: 0 });
  t.is(objects.metrics().objects_nodes, 1);
  world.crash("n2");
  steer("web", "n1");
  t.is(await call("web", "box", "a", "add"), 1);
});

test("clients: a running step survives the loss of its gateway, and calls follow the worker [slow]", async (t) => {
  const { open, call, ask, world, steer } = await withClients({ web: "n3", worker: "n2" });
  const attempts = [];
  const work = ({ objects, signal }) => attempts.push(signal) && sleep(objects.host, 20_000);
  const slow = defineWorkflow({ run: (run) => run.step("work", work) });
  await open("worker", { slow, box });
  await open("web", { slow, box }, calls);
  await call("web", "slow", "a", "start");
  await world.runFor(500);
  steer("worker", "n1");
  world.crash("n2");
  t.is(await call("web", "box", "a", "add"), 1);
  await ask("web", (objects) => resultOf(objects, "slow", "a"));
  t.deepEqual([attempts.map(({ aborted }) => aborted), world.node("worker").link.node], [[false], "n1"]);
});

test("clients: nodes and workers share the objects [slow]", async (t) => {
  const scene = await withClients({ web: "n1", worker: "n1" });
  await scene.open("n2", { box });
  await scene.open("worker", { box });
  await scene.open("web", { box }, calls);
  const found = await owners(scene, "n2");
  t.deepEqual([...new Set(found)].sort(), ["n2", "worker"]);
  t.deepEqual([await owners(scene, "web"), await owners(scene, "worker")], [found, found]);
});

test("clients: a busy object does not refuse the new call of a client that knows only an old revision [slow]", async (t) => {
  const { open, call, ask } = await withClients({ web: "n1" });
  await open("n1", { box });
  await open("web", { box }, calls);
  await call("web", "box", "a", "add");
  await ask("n2", async (_, { open }) => {
    for (let i = 0; i < 66; i++) {
      await using objects = await open({ box }, calls);
      await objects.call("box", "a", "add");
    }
  });
  t.is(await call("web", "box", "a", "add"), 68);
  t.is(await ask("web", (objects) => objects.metrics().objects_retries), 1);
});

test("clients: the scope objects is enough for its types, and allows nothing else", async (t) => {
  const scopes = { worker: { or: "write" }, web: { order: "write" }, reader: { order: "read" } };
  const { open, call, ask } = await withClients({ worker: "n1", web: "n2", reader: "n2" }, { scopes });
  const types = { order: order(), box };
  await t.throwsAsync(open("worker", types), { ...denied, message: /objects:write:box/ });
  await t.throwsAsync(open("web", types, { ...calls, prefix: "other/" }), denied);
  for (const id of ["web", "reader"]) await open(id, types, calls);
  await call("web", "order", "a", "start", 1);
  t.like(await call("reader", "order", "a", "inspect"), { status: "running" });
  await open("worker", { order: order() });
  await t.throwsAsync(call("reader", "order", "a", "send", "paid"), denied);
  await call("web", "order", "a", "send", "paid", 2);
  t.deepEqual(await ask("reader", (objects) => resultOf(objects, "order", "a")), [1, 1, 2]);
  t.deepEqual(await ask("reader", (objects) => objects.list("order")), ["a"]);
  await t.throwsAsync(call("web", "box", "a", "add"), denied);
  for (const key of ["$objects/data/box/a\0", "$objects/nodes/n1", "other"])
    await t.throwsAsync(
      ask("web", (_, { store }) => store.put(key, "")),
      denied,
    );
});

test("clients: limits, retries, searches and streams need only the scope of their type [slow]", async (t) => {
  const scopes = { worker: { chat: "write" }, web: { chat: "write" }, reader: { chat: "read" } };
  const { open, call, ask, world } = await withClients({ worker: "n1", web: "n2", reader: "n2" }, { scopes });
  const talk = ({ write, attempt }) =>
    write(attempt).then(() => attempt > 1 || Promise.reject(new Error("no")));
  const chat = defineWorkflow({
    input: z.string().transform((text) => `${text}!`),
    keyConcurrencyMax: 1,
    run: (run, text) => run.step("talk", talk, { attemptsMax: 1 }).then(() => text),
  });
  for (const id of ["web", "reader"]) await open(id, { chat }, calls);
  await t.throwsAsync(call("web", "chat", "a", "start", 1), { code: "COTERIE_INVALID_INPUT" });
  await call("web", "chat", "a", "start", "hi", { key: "acme", tags: ["new"] });
  const found = (status) => ask("reader", (objects) => searchRuns(objects, { status, tags: ["new"] }));
  const stream = () => ask("reader", (objects) => Array.fromAsync(streamOf(objects, "chat", "a")));
  t.like(await found("running"), { runs: [{ id: "a" }] });
  await open("worker", { chat });
  t.like(await stream(), [{ value: 1 }]);
  await world.runFor(11_000);
  t.truthy(await ask("n1", (_, { store }) => store.get("$objects/runs/chat/mark")));
  t.like(await found("failed"), { runs: [{ id: "a" }] });
  await t.throwsAsync(call("reader", "chat", "a", "retry"), denied);
  t.true(await call("web", "chat", "a", "retry"));
  t.like(await stream(), [{ value: 1 }, { type: "restart" }, { value: 2 }]);
  t.is(await ask("reader", (objects) => resultOf(objects, "chat", "a")), "hi!");
});

const prefix = "$objects/";
const requestOf = (session) => ({
  ...{
    kind: "call",
    session,
    attempt: 1,
    number: 1,
    floor: 1,
    since: 1,
    to: "",
    version: 1,
    timeoutMs: 1_000,
  },
  ...{ type: "box", name: "a", method: "add", values: [""], chain: [], isRetry: false },
});

test("clients: the gateway checks scopes and sessions itself, and a caller hears only its target", async (t) => {
  const scopes = { odd: { order: "write" } };
  const { open, ask, world } = await withClients({ odd: "n1", worker: "n2" }, { scopes });
  const raw = (method, fields) =>
    ask("odd", (_, { link }) => link.call(`objects.${method}`, { prefix, ...fields }));
  await raw("open");
  const session = `@${world.node("odd").link.id}/1`;
  await t.throwsAsync(raw("send", { to: "n1", message: requestOf(session) }), denied);
  await t.throwsAsync(raw("due", { type: "box", from: "", to: "" }), denied);
  const member = { session, isLeaving: false, held: [], seen: 0, lease: 1 };
  await t.throwsAsync(
    raw("register", { ...member, types: [{ type: "box", version: 1, isWorkflow: false }] }),
    denied,
  );
  for (const other of ["1", "@worker.1/1", `${session}/1`]) {
    const foreign = { message: /session must belong/ };
    await t.throwsAsync(raw("send", { to: "n1", message: { ...requestOf(other), type: "order" } }), foreign);
    await t.throwsAsync(raw("register", { ...member, session: other, types: [] }), foreign);
  }

  const slow = defineObject({
    initial: 0,
    methods: { read: (object) => sleep(object.objects.host, 300).then(() => "true") },
  });
  await open("worker", { slow });
  await open("n1", { box });
  const own = JSON.parse((await ask("n1", (_, { store }) => store.get(`${prefix}nodes/n1`))).value).session;
  let result = "";
  world.on("n1", ({ objects }) => objects.call("slow", "a", "read").then((value) => (result = value)));
  await world.runFor(50);
  await raw("send", {
    to: "n1",
    message: { kind: "done", session: own, attempt: 1, outcome: '0="false"', revision: 1 },
  });
  await world.runFor(3_000);
  t.is(result, "true");
});

test("clients: no message and no stored record stops a node [slow]", async (t) => {
  const { open, ask, call, world } = await withClients({ odd: "n2" });
  await open("n1", { box });
  await open("odd", { box }, calls);
  const to = JSON.parse((await ask("n1", (_, { store }) => store.get(`${prefix}nodes/n1`))).value).session;
  const good = {
    ...requestOf(`@${world.node("odd").link.id}/1`),
    to,
    outcome: "0=1",
    revision: 1,
    startMs: 9,
    id: "i",
    ageMs: 1,
  };
  const odd = fc.oneof(
    fc.anything(),
    fc.constantFrom("\0", "!", "!{}", '!{"errors":1}', ["{"], ["", "~"], 2 ** 53 - 1, -1, Number.NaN),
  );
  const kind = fc.constantFrom("call", "call", "call", "probe", "done", "rejected", "redirected", "relayed");
  const seed = Number(process.env.FC_SEED ?? 1);
  const changes = await fc.sample(fc.tuple(kind, fc.constantFrom(...Object.keys(good)), odd), {
    numRuns: 300,
    seed,
  });
  const answers = await ask("odd", (_, { link }) =>
    Promise.allSettled(
      changes.map(async ([kind, field, value], i) => {
        const all = { ...good, kind, name: `${i}`, attempt: i + 1, number: i + 1, [field]: value };
        const names = ["kind", ...Object.keys(messageFields[kind] ?? {})];
        const message = Object.fromEntries(names.map((name) => [name, all[name]]));
        return link.call("objects.send", { prefix, to: "n1", message });
      }),
    ),
  );
  const endings = new Set(answers.map(({ reason }) => reason?.name.replace("Object", "")));
  t.deepEqual([...endings].sort(), ["OptionError", undefined]);

  await call("odd", "box", "a", "add");
  const [head, state] = (await ask("odd", (_, { store }) => store.get(`${prefix}data/box/a\0`))).value.split(
    "\n",
  );
  for (const field of Object.keys(JSON.parse(head))) {
    const record = `${JSON.stringify({ ...JSON.parse(head), [field]: [{}] })}\n${state}`;
    await ask("odd", (_, { store }) => store.put(`${prefix}data/box/${field}!\0`, record));
    await t.throwsAsync(call("odd", "box", `${field}!`, "add"), { code: "OBJECTS_VERSION" });
  }
});

test("clients: a call reaches a worker although the link between their nodes is cut", async (t) => {
  const { open, call, world } = await withClients({ c1: "n1", c2: "n2", c3: "n3" });
  const { leader } = world.node("n1").store.status();
  const [from, to] = ["n1", "n2", "n3"].filter((id) => id !== leader);
  const clientOn = { n1: "c1", n2: "c2", n3: "c3" };
  for (const [node, id] of Object.entries(clientOn)) await open(id, { box }, { runs: node === to });
  world.cut([
    [from, to],
    [to, from],
  ]);
  t.is(await call(clientOn[from], "box", "a", "add"), 1);
});

for (const [old, next] of [
  ["n1", "worker"],
  ["worker", "n1"],
])
  test(`clients: ${old} leaves a type to ${next} once its new method is called, until the rollback [slow]`, async (t) => {
    const scene = await withClients({ worker: "n1" });
    const { ask, open, call, world } = scene;
    const aborted = [];
    const work = (object) =>
      object.background(async (signal, { host }) => {
        await sleep(host, 20_000);
        aborted.push(signal.aborted);
      });
    const release = (more) => ({ ...box, methods: { ...box.methods, work, ...more } });
    const relay = defineObject({
      initial: {},
      methods: { greet: (object, name) => object.get("box", name).greet() },
    });
    const workers = async () => [...new Set(await owners(scene, old))].sort();
    await open(old, { box: release({ unused() {} }) });
    await call(old, "box", "busy", "work");
    await open(next, { box: release({ greet: () => "hello" }), relay });
    await world.runFor(500);
    for (const name of "abcdef")
      await t.throwsAsync(call(next, "box", name, "typo"), { name: "UnknownMethodError" });
    t.deepEqual(await workers(), ["n1", "worker"]);

    for (const name of "abcdefgh") t.is(await call(next, "relay", "r", "greet", name), "hello");
    t.deepEqual(await workers(), [next]);
    await world.runFor(20_000);
    t.deepEqual(aborted, [false]);

    await ask(next, (objects) => objects[Symbol.asyncDispose]());
    await open(next, { box: release({}) });
    await world.runFor(500);
    t.deepEqual(await workers(), ["n1", "worker"]);
  });
