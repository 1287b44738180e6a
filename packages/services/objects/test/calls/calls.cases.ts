// These tests run one at a time. A call has 30 s of real time, which the other tests of the process would use up on a busy machine.
import { BusyError } from "@coterie/host";
import { asRunningWork } from "@coterie/node-kit";
import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { defineObject, MethodError } from "../../src/index.ts";
import { testObjects } from "../support/test-objects.ts";

const box = defineObject({
  initial: { count: 0, value: null as unknown, rang: [] as number[], failures: 0 },
  methods: {
    add: (object) => ++object.state.count,
    read: ({ state, alarm, sequence, items }) => ({ ...state, alarm, sequence, items: items.last }),
    set(object, value: unknown) {
      object.state.value = value;
    },
    echo: (_, ...args: unknown[]) => args.map((arg) => typeof arg),
    make(object, kind: "state" | "result" | "item" | "large"): unknown {
      object.state.count++;
      if (kind === "state") object.state.value = { when: /today/ };
      if (kind === "large") object.state.value = "x".repeat(300_000);
      if (kind === "item") object.items.add(Symbol());
      return kind === "result" ? new WeakSet() : null;
    },
    say(object, ...lines: unknown[]) {
      for (const line of lines) {
        object.items.add(line);
        object.broadcast(line);
      }
    },
    fill(object) {
      for (let i = 0; i < 1_000; i++) object.items.add(i);
    },
    async page(object, options: object, line?: string) {
      if (line) object.items.add(line);
      return (await object.items.page(options)).map(({ number, value }) => `${number}${value}`).join();
    },
    trim: (object, before: number) => object.items.delete({ before }),
    ringIn: (object, afterMs: number) => object.setAlarm({ afterMs }),
    remove: (object) => object.delete(),
    fail(object) {
      object.state.count = 99;
      object.items.add("x");
      object.broadcast("x");
      object.setAlarm({ afterMs: 1 });
      throw Object.assign(new RangeError("Too low"), { code: "LOW" });
    },
    async relay(object, ...names: string[]): Promise<unknown> {
      const [next, ...rest] = names;
      return next === undefined ? object.name : object.call("box", next, "relay", rest);
    },
    later(object) {
      object.background(async (_, objects) => void (await objects.call("box", object.name, "add")));
    },
    hang(object) {
      object.state.count = 99;
      return new Promise(() => {});
    },
  },
  onAlarm(object) {
    object.state.rang.push(object.now);
    if (object.state.rang.length < 3) object.setAlarm({ afterMs: 1_000 });
  },
});

const keysOf = async ({ store, prefix }: Awaited<ReturnType<typeof testObjects>>) =>
  (await store.range({ prefix })).entries.filter(({ key }) => /data\/|due\//.test(key));

test.serial("calls run one at a time, share commits, and survive a restart [slow]", async (t) => {
  await using objects = await testObjects({ box });
  const counts = await Promise.all(Array.from({ length: 50 }, () => objects.get("box", "a").add()));
  t.deepEqual(
    counts,
    Array.from({ length: 50 }, (_, i) => i + 1),
  );
  t.true(objects.metrics().objects_commits! < 5);
  await objects.restart();
  t.is(await objects.get("box", "a").add(), 51);
  t.is((await objects.get("box", "b").read()).count, 0);
  t.deepEqual(await objects.list("box"), ["a"]);
});

test.serial("a call that throws changes nothing, even between calls of the same commit", async (t) => {
  await using objects = await testObjects({ box });
  const a = objects.get("box", "a");
  const [, error] = await Promise.all([a.add(), a.fail().catch((error) => error), a.add()]);
  t.true(error instanceof MethodError);
  t.like(error, { name: "RangeError", message: "Too low", code: "LOW", mayCommit: false });
  t.like(await a.read(), { count: 2, alarm: null, sequence: 0, items: 0 });
  t.is((await keysOf(objects as never)).length, 1);
});

test.serial("unusual names are separate objects, or get a typed error", async (t) => {
  await using objects = await testObjects({ box });
  const names = ["", "__proto__", "a", "a/b", "a/b/i", "é".repeat(256), "😀"];
  for (const name of names) await objects.get("box", name).say(name);
  for (const name of names) t.is(await objects.get("box", name).page({}), `1${name}`);
  t.deepEqual(await objects.list("box"), names);
  t.deepEqual(await objects.list("box", { after: "a", limit: 2 }), ["a/b", "a/b/i"]);
  for (const name of ["x".repeat(513), "a\0", "\ud800", 7])
    t.throws(() => objects.get("box", name as string), { code: "OBJECTS_OPTION" });
  for (const method of ["constructor", "__proto__", "then", "toString"])
    await t.throwsAsync(objects.call("box", "a", method), { code: "OBJECTS_UNKNOWN_METHOD" });
  await t.throwsAsync(objects.call("constructor", "a", "add"), { code: "OBJECTS_UNKNOWN_METHOD" });
  t.is(await (await objects.get("box", "a")).add(), 1);
  // biome-ignore lint/suspicious/noThenProperty: the test is about this name.
  await t.throwsAsync(testObjects({ odd: { initial: 0, methods: { then() {} } } }), {
    code: "OBJECTS_OPTION",
  });
});

test.serial("a value that cannot be stored is rejected", async (t) => {
  await using objects = await testObjects({ box });
  const a = objects.get("box", "a");
  for (const value of [{ f() {} }, new Error("no")])
    await t.throwsAsync(a.set(value), { code: "OBJECTS_VALUE" });
  await t.throwsAsync(a.make("state"), { code: "OBJECTS_VALUE", message: /RegExp at value\.when/ });
  for (const kind of ["result", "item"] as const)
    await t.throwsAsync(a.make(kind), { code: "OBJECTS_VALUE" });
  await t.throwsAsync(a.make("large"), { code: "OBJECTS_LIMIT" });
  t.deepEqual(await a.echo(undefined, null, 1), ["undefined", "object", "number"]);
  await a.set(JSON.parse('{"__proto__":{"a":"\\ud800\\n"}}'));
  await objects.restart();
  const { value, count } = await a.read();
  t.deepEqual([JSON.stringify(value), count], ['{"__proto__":{"a":"\\ud800\\n"}}', 0]);
});

test.serial("pages contain stored items and the items of the call", async (t) => {
  await using objects = await testObjects({ box });
  const a = objects.get("box", "a");
  await a.say("a", "b", "c");
  const [, page] = await Promise.all([a.say("d"), a.page({ newestFirst: true, limit: 3 }, "e")]);
  t.is(page, "5e,4d,3c");
  t.is(await a.page({ after: 1, before: 5, limit: 2 }), "2b,3c");
  await a.trim(4);
  t.is(await a.page({}), "4d,5e");
  await t.throwsAsync(a.page({ limit: 1_001 }), { code: "OBJECTS_OPTION" });
});

test.serial("a deleted object leaves nothing in the store after an hour [slow]", async (t) => {
  await using objects = await testObjects({ box });
  const a = objects.get("box", "a");
  for (let i = 0; i < 11; i++) await a.fill();
  await a.say("x");
  await objects.call("box", "a", "ringIn", [5_000], { id: "one" });
  await a.remove();
  t.is(await a.page({}), "");
  t.deepEqual(await objects.list("box"), []);
  await objects.advance(3_600_000);
  t.deepEqual(await keysOf(objects as never), []);
  t.is(await a.add(), 1);
});

test.serial(
  "a repeated id returns the first result, or an error once only the id is known [slow]",
  async (t) => {
    await using objects = await testObjects({ box }, { idsKept: 2 });
    const add = (id: string, ageMs?: number) => objects.call("box", "a", "add", [], { id, ageMs });
    const tooOld = { code: "OBJECTS_OUTCOME_UNKNOWN", message: /id of this call is too old/ };
    t.deepEqual(await Promise.all([add("x"), add("x"), add("y")]), [1, 1, 2]);
    await objects.restart();
    t.deepEqual([await add("x"), await add("z"), await add("y"), await add("new", 10)], [1, 3, 2, 4]);
    await t.throwsAsync(add("x"), tooOld);
    // The object keeps 400 blocks, and each has the ids of three calls.
    await Promise.all(Array.from({ length: 1_000 }, (_, i) => add(`first ${i}`)));
    await objects.restart();
    for (const id of ["x", "first 0", "first 997"]) await t.throwsAsync(add(id), tooOld);
    await Promise.all(Array.from({ length: 1_000 }, (_, i) => add(`second ${i}`)));
    t.is((await keysOf(objects as never)).length, 1 + 2 + 400);
    await t.throwsAsync(add("x", 10), tooOld);
    await objects.advance(60_000);
    t.is(await add("later", 10), 2_005);
  },
);

test.serial("advance runs each alarm at its own time, and background work may call its object", async (t) => {
  await using objects = await testObjects({ box }, { now: 0 });
  const a = objects.get("box", "a");
  await a.ringIn(500);
  await a.later();
  await objects.advance(499);
  t.like(await a.read(), { rang: [], count: 1, alarm: 500 });
  await objects.restart();
  await objects.advance(86_400_000);
  t.like(await a.read(), { rang: [500, 1_500, 2_500], alarm: null });
});

test.serial("a subscription resumes without gaps, or reports that broadcasts are lost [slow]", async (t) => {
  await using objects = await testObjects({ box }, { broadcastsKept: 600 });
  const a = objects.get("box", "a");
  await a.say(1);
  await using live = objects.subscribe("box", "a");
  t.is(await live.ready, 1);
  await a.say(...Array.from({ length: 400 }, (_, i) => i + 2));
  await using resumed = objects.subscribe("box", "a", { after: 1 });
  await a.say(402);
  for (const subscription of [live, resumed])
    for (let sequence = 2; sequence <= 402; sequence++)
      t.deepEqual((await subscription.next()).value, { sequence, message: sequence });
  await a.say(...Array.from({ length: 199 }, () => 0));
  t.is(await objects.subscribe("box", "a", { after: 1 }).ready, 1);
  for (const after of [0, 602])
    await t.throwsAsync(objects.subscribe("box", "a", { after }).next(), { code: "OBJECTS_BROADCASTS_LOST" });
});

test.serial("a call cycle fails at once", async (t) => {
  await using objects = await testObjects({ box });
  t.is(await objects.get("box", "a").relay("b", "c"), "c");
  await t.throwsAsync(objects.get("box", "a").relay("b", "a"), {
    code: "OBJECTS_CALL_CYCLE",
    message: /box\/a -> box\/b -> box\/a/,
  });
});

test.serial(
  "a flooded object is busy, a method that hangs changes nothing, and other objects go on",
  async (t) => {
    await using objects = await testObjects({ box }, { queueMax: 3, methodTimeoutMs: 100 });
    const a = objects.get("box", "a");
    const order: string[] = [];
    const calls = [
      a.add().then(() => order.push("before")),
      a.hang().catch((error) => order.push(`${error.name} ${error.mayCommit}`)),
      a.add(),
    ];
    await t.throwsAsync(a.add(), { instanceOf: BusyError });
    t.is(await objects.get("box", "b").add(), 1);
    t.is((await Promise.all(calls))[2], 2);
    t.deepEqual(order, ["before", "TimeoutError false"]);
  },
);

test.serial("objects go on after the application has deleted all their keys", async (t) => {
  await using objects = await testObjects({ box });
  await objects.get("box", "a").add();
  await objects.store.delete({ prefix: objects.prefix });
  t.is(await objects.get("box", "a").add(), 1);
});

test.serial("in a full store, a node can start, and objects can be read and deleted", async (t) => {
  await using objects = await testObjects({ box });
  const [a, b] = [objects.get("box", "a"), objects.get("box", "b")];
  await Promise.all([a.fill(), b.fill()]);
  const fillStore = () =>
    apiOf(objects.store).propose({ type: "limit", bytesMax: objects.store.metrics().store_bytes! - 1_000 });
  await fillStore();
  await t.throwsAsync(a.say("x"), { code: "OBJECTS_LIMIT" });
  await objects.restart();
  t.like(await a.read(), { items: 1_000, sequence: 0 });
  await a.trim(500);
  await a.say("x");
  await fillStore();
  await b.remove();
  await a.say("y");
  t.is(await a.page({ after: 1_000 }), "1001x,1002y");
});

test.serial("migrate needs a version, and a version without migrate keeps the state", async (t) => {
  await t.throwsAsync(testObjects({ box: { ...box, migrate: (state) => state } }), {
    code: "OBJECTS_OPTION",
    message: /must have a version, because migrate/,
  });
  await using objects = await testObjects({ box });
  await objects.get("box", "a").add();
  await objects.restart({ box: { ...box, version: 2 } });
  t.is(await objects.get("box", "a").add(), 2);
});

test.serial("an alarm that a full store refuses does not count as lost", async (t) => {
  const grows = {
    ...box,
    onAlarm(object: { state: unknown }) {
      object.state = "x".repeat(100_000);
    },
  };
  await using objects = await testObjects({ box: grows });
  const limit = (bytesMax: number) => apiOf(objects.store).propose({ type: "limit", bytesMax });
  await limit(objects.store.metrics().store_bytes! + 50_000);
  await objects.store.put(`${objects.prefix}nodes/other`, "");
  await objects.get("box", "a").ringIn(1_000);
  // An alarm may use the reserve of 2 MiB.
  for (const i of [1, 2, 3])
    await asRunningWork(() => objects.store.put(`filler/${i}`, "x".repeat(690_000)), 1);
  const advanced = objects.advance(1_000).catch(() => {});
  while (objects.metrics().objects_alarms! < 8 && objects.warnings.length === 0) {
    // A change of the list of nodes makes the node read the index again.
    await objects.store.put(`${objects.prefix}nodes/other`, "");
    await new Promise(setImmediate);
  }
  await limit(2 ** 30);
  await objects.store.delete({ prefix: "filler/" });
  await advanced;
  await objects.advance(0);
  t.deepEqual([objects.warnings, objects.store.metrics().store_bytes! > 100_000], [[], true]);
});

test.serial("a method may copy, extend and wrap its context", async (t) => {
  const counter = defineObject({
    initial: 1,
    methods: {
      add(object) {
        Object.create(object).state++;
        new Proxy(object, {}).state++;
        return [{ ...object }.state, { ...object.items }.last];
      },
    },
  });
  await using objects = await testObjects({ counter });
  t.deepEqual(await objects.get("counter", "a").add(), [3, 0]);
});
