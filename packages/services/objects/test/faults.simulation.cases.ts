import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { createStore } from "@coterie/store";
import test from "ava";
import { createObjects } from "../src/index.ts";

/** Three nodes in virtual time. `runs` lists where methods and handlers have run. */
async function cluster({ seed = 1, versionOf = () => 1, options = {}, network = {}, groups = 1 } = {}) {
  const runs = [];
  const gate = { isOpen: true };
  const definitionOn = (host, version) => {
    const sleep = (ms) => new Promise((resolve) => host.clock.wake(host.clock.now() + ms, resolve));
    const field = version === 1 ? "count" : "total";
    const add = (object) => {
      runs.push({ node: host.id, version, fields: Object.keys(object.state).join() });
      object.broadcast(object.items.add(++object.state[field]));
      return object.state[field];
    };
    return {
      version,
      initial: { [field]: 0 },
      migrate: ({ count }) => ({ total: count }),
      methods: {
        add,
        where: () => host.id,
        read: (object) => [object.state[field], object.items.last, object.sequence],
        async slowly(object, ms) {
          await sleep(ms);
          return add(object);
        },
        async addIfOpen(object, slowNode) {
          if (host.id === slowNode) await sleep(1_000);
          if (!gate.isOpen && host.id !== slowNode) throw new Error("Closed");
          return add(object);
        },
        fail(object) {
          add(object);
          object.setAlarm({ afterMs: 0 });
          throw Object.assign(new TypeError("No such seat"), { code: "SEAT" });
        },
        ringIn: (object, afterMs) => object.setAlarm({ afterMs }),
        relay: (object, next, ...rest) => (next ? object.get("box", next).relay(...rest) : null),
        work: (object) =>
          object.background(
            (signal) => new Promise(() => signal.addEventListener("abort", () => runs.push("aborted"))),
          ),
      },
      onAlarm(object) {
        gate.onAlarm?.(object);
        add(object);
        if (!gate.isOpen) throw new Error("Closed");
      },
    };
  };
  const start = async (host, voters) => {
    const store = await createStore(host, { log: createRaft, voters, groups });
    return createObjects(host, store, { box: definitionOn(host, versionOf(host.id)) }, options);
  };
  const world = new World({ seed, nodes: 3, network, start });
  const complete = () =>
    world.until(() => world.ids.every((id) => world.node(id)?.metrics().objects_nodes === 3), 30_000);
  /** Begins something on a node. The result gets `value` or `error` when it ends. */
  const begin = (id, act) => {
    const call = { isOver: false };
    world.on(id, (objects) => {
      act(objects).then(
        (value) => Object.assign(call, { value, isOver: true }),
        (error) => Object.assign(call, { error, isOver: true }),
      );
    });
    return call;
  };
  const end = async (call) => {
    if (!(await world.until(() => call.isOver, 60_000))) throw new Error("The call has not ended.");
    if (world.failures.length > 0) throw world.failures[0].error;
    if (call.error) throw call.error;
    return call.value;
  };
  const send = (id, name, method, ...args) => begin(id, (objects) => objects.call("box", name, method, args));
  const call = (...what) => end(send(...what));
  await complete();
  const owner = await call("n1", "a", "where");
  const [other, third] = world.ids.filter((id) => id !== owner);
  return { world, runs, gate, complete, begin, end, send, call, owner, other, third };
}

test.serial("a node that is cut off returns no stale read, and its write has no effect [slow]", async (t) => {
  const { world, call, send, end, owner, other, third } = await cluster();
  await call(owner, "a", "add");
  const heal = world.partition([owner], [other, third]);
  t.is(await call(other, "a", "add"), 2);
  const [read, write] = [send(owner, "a", "read"), send(owner, "a", "add")];
  await world.runFor(2_000);
  t.false(read.isOver || write.isOver);
  t.is(await call(other, "a", "add"), 3);
  heal();
  t.true((await end(read))[0] >= 3);
  t.is(await end(write), 4);
  t.deepEqual(await call(third, "a", "read"), [4, 4, 4]);
});

test.serial("the late write of a frozen node does not apply a call twice [slow]", async (t) => {
  const { world, call, send, end, runs, owner, other } = await cluster();
  const slow = send(other, "a", "slowly", 100);
  await world.runFor(50);
  world.pause(owner);
  t.is(await end(slow), 1);
  t.is(await call(other, "a", "add"), 2);
  world.resume(owner, true);
  await world.runFor(5_000);
  t.true(runs.some(({ node }) => node === owner));
  t.deepEqual(await call(owner, "a", "read"), [2, 2, 2]);
});

test.serial("a call whose retry has thrown is not applied by its first attempt later", async (t) => {
  const { world, call, send, end, gate, owner, other } = await cluster();
  gate.isOpen = false;
  const slow = send(other, "a", "addIfOpen", owner);
  await world.runFor(50);
  world.pause(owner);
  await t.throwsAsync(end(slow), { message: "Closed" });
  world.resume(owner, true);
  await world.runFor(5_000);
  t.deepEqual(await call(owner, "a", "read"), [0, 0, 0]);
});

test.serial("an error reaches another node, and its call changes nothing", async (t) => {
  const { world, call, other } = await cluster();
  await t.throwsAsync(call(other, "a", "fail"), { name: "TypeError", message: "No such seat", code: "SEAT" });
  await t.throwsAsync(call(other, "a", "relay", "b", "c", "d", "a"), { code: "OBJECTS_CALL_CYCLE" });
  await world.runFor(2_000);
  t.deepEqual(await call(other, "a", "read"), [0, 0, 0]);
});

test.serial(
  "an alarm survives its node, a stop of all nodes, and a handler that throws [slow]",
  async (t) => {
    const { world, call, complete, gate, runs, owner, other, third } = await cluster();
    await call(other, "a", "ringIn", 1_000);
    world.crash(owner);
    await world.until(() => runs.length > 0, 10_000);
    t.deepEqual(await call(other, "a", "read"), [1, 1, 1]);
    await call(other, "a", "ringIn", 1_000);
    for (const id of [other, third]) world.crash(id);
    await world.runFor(60_000);
    gate.isOpen = false;
    for (const id of world.ids) world.start(id);
    await complete();
    await world.runFor(8_000);
    t.true(runs.length >= 3 && runs.length <= 7, `${runs.length} runs`);
    t.deepEqual(await call(other, "a", "read"), [1, 1, 1]);
    gate.isOpen = true;
    await world.runFor(20_000);
    t.deepEqual(await call(other, "a", "read"), [2, 2, 2]);
  },
);

for (const groups of [1, 3])
  test.serial(
    `calls and broadcasts go on while nodes leave and restart and messages are lost, with ${groups} groups [slow]`,
    async (t) => {
      const network = { loss: 0.02, duplicate: 0.05, reorder: 0.05 };
      const { world, call, begin, end, complete, runs } = await cluster({ network, groups });
      const names = Array.from({ length: 12 }, (_, i) => `o${i}`);
      const received = [];
      begin("n1", async (objects) => {
        for await (const { message } of objects.subscribe("box", "o0", { after: 0 })) received.push(message);
      });
      let isLoading = true;
      const loads = names.map((name) =>
        begin("n1", async (objects) => {
          const { clock } = objects.host;
          const counts = [];
          while (isLoading) {
            counts.push(...(await Promise.all([1, 2].map(() => objects.get("box", name).add()))));
            await new Promise((resolve) => clock.wake(clock.now() + 700, resolve));
          }
          return counts.sort((a, b) => a - b);
        }),
      );
      await end(begin("n2", (objects) => objects[Symbol.asyncDispose]()));
      for (const id of ["n2", "n3"]) {
        world.crash(id);
        await world.runFor(id === "n2" ? 100 : 5_000);
        world.start(id);
        await complete();
      }
      runs.length = 0;
      await world.runFor(3_000);
      isLoading = false;
      for (const [i, load] of loads.entries()) {
        const counts = await end(load);
        t.deepEqual(
          counts,
          counts.map((_, n) => n + 1),
        );
        t.deepEqual(await call("n3", names[i], "read"), Array(3).fill(counts.length));
      }
      t.deepEqual(received, loads[0].value);
      t.is(new Set(runs.map(({ node }) => node)).size, 3);
    },
  );

test.serial("a flood from several nodes fills only the queue of its object", async (t) => {
  const { call, send, end, world, other, third } = await cluster({ options: { queueMax: 4 } });
  const flood = [other, third].flatMap((id) => [1, 2, 3, 4].map(() => send(id, "a", "slowly", 1_000)));
  for (const name of ["b", "c", "d", "e"]) t.is(await call(other, name, "add"), 1);
  t.false(flood.some(({ value }) => value));
  await world.until(() => flood.every(({ isOver }) => isOver), 20_000);
  const rejected = flood.filter(({ error }) => error);
  t.true(rejected.length >= 3);
  for (const one of rejected) t.like(await t.throwsAsync(end(one)), { name: "BusyError", mayCommit: false });
  t.is((await call(other, "a", "read"))[0], 8 - rejected.length);
});

test.serial("in a rolling upgrade, old code never sees or overwrites newer state [slow]", async (t) => {
  const upgraded = new Set();
  const { world, call, complete, runs } = await cluster({
    versionOf: (id) => (upgraded.has(id) ? 2 : 1),
    options: { timeoutMs: 8_000 },
  });
  const restart = async (id) => {
    world.crash(id);
    world.start(id);
    await complete();
  };
  let count = 0;
  const addEverywhere = async () => {
    for (const id of world.ids) {
      count++;
      for (const name of ["a", "b", "c", "d"]) t.is(await call(id, name, "add"), count);
    }
  };
  await addEverywhere();
  upgraded.add("n1");
  await restart("n1");
  await addEverywhere();
  upgraded.clear();
  await restart("n1");
  await t.throwsAsync(call("n2", "a", "add"), { code: "OBJECTS_VERSION" });
  for (const id of world.ids) {
    upgraded.add(id);
    await restart(id);
    await addEverywhere();
  }
  t.deepEqual(new Set(runs.map(({ version, fields }) => version + fields)), new Set(["1count", "2total"]));
});

test.serial("idle objects sleep, and background work keeps its object awake until it leaves", async (t) => {
  const { world, call, begin, end, runs, owner } = await cluster({ options: { idleMs: 1_000, awakeMax: 2 } });
  const awake = () => world.ids.reduce((sum, id) => sum + world.node(id).metrics().objects_awake, 0);
  await call(owner, "a", "work");
  for (let i = 0; i < 20; i++) await call(owner, `b${i}`, "ringIn", 3_600_000);
  t.true(awake() > 1 && awake() <= 6);
  await world.runFor(1_500);
  t.deepEqual([awake(), runs], [1, []]);
  await end(begin(owner, (objects) => objects[Symbol.asyncDispose]()));
  t.deepEqual([awake(), runs], [0, ["aborted"]]);
});

test("an alarm does not fire by a clock that is wrong for three seconds, but by a clock that stays ahead", async (t) => {
  const { world, runs } = await cluster();
  const jump = (ms) => {
    for (const id of world.ids) world.jump(id, ms);
  };
  world.on("n1", (objects) => void objects.get("box", "a").ringIn(3_600_000));
  await world.runFor(2_000);
  jump(8 * 3_600_000);
  await world.runFor(3_000);
  jump(-8 * 3_600_000);
  await world.runFor(10_000);
  t.is(runs.length, 0);
  jump(3_600_000);
  await world.runFor(8_000);
  t.is(runs.length, 1);
});

test("onAlarm never sees a time before its alarm, even if the clock has just jumped back", async (t) => {
  const { world, call, gate, owner } = await cluster();
  const times = [];
  gate.onAlarm = (object) => {
    times.push(object.now);
    world.jump(owner, -90_000);
    times.push(object.now);
  };
  await call(owner, "a", "ringIn", 1_000);
  await world.runFor(2_000);
  const [before, after] = times;
  t.is(times.length, 2);
  t.true(after <= before && after > before - 1_000, `${before - after} ms early`);
});
