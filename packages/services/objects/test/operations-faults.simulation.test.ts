// Whole operations, repeated with a fault at each of their steps.
import { deepEqual, equal, ok } from "node:assert/strict";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { settles, sleep, started } from "@coterie/simulation/test/waiting";
import { createStore } from "@coterie/store";
import { createTasks } from "@coterie/tasks";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { createObjects } from "../src/index.ts";
import { connectTasks, defineWorkflow } from "../src/workflows/index.ts";
import { resultOf } from "./support/runs.ts";

/** Names a step of the store after the kinds of keys that it uses, such as "put data/box, put due/box". */
function nameOf({ type = "", do: operations }) {
  const nameOfOne = ({ type, key, keys }) =>
    `${type} ${/^\$objects\/(\w+(\/\w+)?)/.exec(key ?? keys.from)?.[1]}`;
  return operations ? [...new Set(operations.map(nameOfOne))].join(", ") : type;
}

const isStep = ({ type, text }) =>
  type === "outside" ? !/ (renew|tick)$/.test(text) : type === "message" && text.includes("objects");
const isWrite = ({ type, text }) => type === "outside" && / (put|delete|settle)\b/.test(text);

/** n1 and n2 run the objects that `define` returns. `more` starts other services in each process. */
async function open(define, nodes = 2, more = async () => {}) {
  const log = new OutsideLog(nameOf);
  const world = new World({
    seed: "operations",
    nodes,
    async start(host, voters) {
      Object.assign(host, { warn() {} });
      const store = await createStore(host, { log: log.on(host), voters, timeoutMs: 1_500 });
      const types = host.id === "n3" ? {} : define(host);
      const objects = await createObjects(host, store, types, { leaseMs: 1_500, timeoutMs: 8_000 });
      await more(host, objects, world);
      return { host, store, objects };
    },
  });
  log.world = world;
  await started(world);
  await world.runFor(10);
  return world;
}

/** The keys of objects and alarms, without numbers. */
async function keysIn(store) {
  const { entries } = await store.range({ prefix: "$objects/d" });
  return entries.map(({ key }) => key.slice("$objects/".length).replace(/\d{16}/, "#"));
}

/** Lets the wall clocks pass a long time at once. */
const jump = (world, ms) => world.ids.map((id) => world.jump(id, ms));

/** Closes the objects of a node, and starts its process again. */
function deploy(world, id) {
  world.on(id, async ({ objects }) => {
    await objects[Symbol.asyncDispose]();
    world.at(world.now, () => {
      world.crash(id, "process");
      world.start(id);
    });
  });
}

const usual = { faults: ["kill", "error", "slow"], only: isStep, slowMs: 2_500 };

// --- Calls -----------------------------------------------------------------------------------------------------------------

/** Each change adds a word to the state, the items and the broadcasts. The alarm adds the words that wait for it, with a "!". */
function boxOn(host, seen) {
  const note = (object, word) => {
    object.state.words.push(word);
    object.items.add(word);
    object.broadcast(word);
    return [...object.state.words];
  };
  const add = (object, word) => {
    object.state.waiting.push(word);
    object.setAlarm({ afterMs: 20 });
    object.background(async () => void seen.background.push(word));
    return note(object, word);
  };
  return {
    initial: { words: [], waiting: [] },
    methods: {
      add,
      note,
      async slowly(object, word) {
        await sleep(host, 10);
        return add(object, word);
      },
      async both(object, word) {
        await object.get("box", "inner").note(word);
        return add(object, word);
      },
      fail(object, word) {
        add(object, word);
        throw new RangeError("refused");
      },
      words: (object) => object.state.words,
      all: async (object) => ({
        ...object.state,
        items: (await object.items.page()).map(({ value }) => value),
        alarm: object.alarm,
        sequence: object.sequence,
      }),
      where: () => host.id,
      delete: (object) => object.delete(),
    },
    onAlarm(object) {
      for (const word of object.state.waiting.splice(0)) note(object, `${word}!`);
    },
  };
}

async function openBoxes() {
  const seen = { background: [], broadcasts: [], calls: [] };
  const world = await open((host) => ({ box: boxOn(host, seen) }));
  const owner = await world.call("n1", ({ objects }) => objects.call("box", "a", "where"));
  return { world, at: world.ids.find((id) => id !== owner), seen, owner };
}

/** Calls the box "a", and records the outcome. */
async function callBox({ objects }, { seen }, method, word, options) {
  const call = { method, word };
  seen.calls.push(call);
  await objects.call("box", "a", method, [word], options).then(
    (value) => Object.assign(call, { value }),
    (error) => Object.assign(call, { error }),
  );
  return call;
}

/** Compares all parts of the box "a" with each other, and with what its callers were told. */
async function checkBox({ objects, store }, { seen }) {
  const { words, waiting, items, alarm, sequence } = await objects.call("box", "a", "all");
  deepEqual(
    { waiting, items, alarm, sequence },
    { waiting: [], items: words, alarm: null, sequence: words.length },
  );
  const added = words.filter((word) => !word.endsWith("!"));
  deepEqual(words.toSorted(), [...new Set(added)].flatMap((word) => [word, `${word}!`]).sort());
  for (const { method, word, value, error } of seen.calls) {
    if (value)
      deepEqual(value, words.slice(0, value.length), `${method} has returned a state that was not committed`);
    if (value && method !== "words") equal(value.at(-1), word);
    if (method === "fail") ok(!words.includes(word));
    else if (error) ok(error.mayCommit || !words.includes(word), error);
  }
  for (const word of seen.background)
    ok(words.includes(word), `the work of ${word} has begun without a commit`);
  equal(new Set(seen.background).size, seen.background.length);
  await using broadcasts = objects.subscribe("box", "a", { after: 0 });
  for (const word of words) equal((await broadcasts.next()).value.message, word);
  deepEqual(
    (await keysIn(store)).filter((key) => key.startsWith("due/")),
    [],
  );
  return words;
}

test.serial(
  "a call with an id commits its state, items, broadcasts, alarm and inner call once",
  async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const scene = await openBoxes();
        return { ...scene, secondAt: scene.owner };
      },
      async call(node, scene) {
        const { error } = await callBox(node, scene, "both", "one", { id: "first" });
        if (error) throw error;
        // The alarm's steps get faults too.
        await sleep(node.host, 50);
      },
      meanwhile: ({ world, owner }) => deploy(world, owner),
      check: (_, scene) =>
        settles(scene.world, "n1", async (node) => {
          deepEqual(await checkBox(node, scene), ["one", "one!"]);
          deepEqual(await node.objects.call("box", "inner", "words"), ["one"]);
          deepEqual(await node.objects.call("box", "a", "add", ["two"], { id: "first" }), ["one"]);
        }),
      faults: [...usual.faults, "twice"],
      repeats: 1,
    });
    t.true(isShort || counts.trials > 20);
  },
);

test.serial(
  "calls that share commits take effect once, and see nothing that was not committed",
  async (t) => {
    const methods = ["add", "add", "words", "fail", "slowly", "words", "add"];
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const scene = await openBoxes();
        scene.world.on(scene.at, async ({ objects }) => {
          for await (const { message } of objects.subscribe("box", "a", { after: 0 }))
            scene.seen.broadcasts.push(message);
        });
        await scene.world.runFor(5);
        return scene;
      },
      call: (node, scene) =>
        Promise.all(methods.map((method) => callBox(node, scene, method, `word ${scene.seen.calls.length}`))),
      meanwhile: ({ world, owner }) => deploy(world, owner),
      async check(calls, scene) {
        // The caller's node repeats a call until it has an outcome.
        deepEqual(
          calls.filter(({ error }) => error).map(({ error }) => error.message),
          ["refused"],
        );
        await settles(scene.world, "n1", async (node) => {
          const words = await checkBox(node, scene);
          if (scene.world.incarnationOf(scene.at) === 1) deepEqual(scene.seen.broadcasts, words);
        });
      },
      repeats: 3,
    });
    t.true(isShort || counts.unknown > 0);
  },
);

test.serial("a deleted object leaves the store, and its name uses no sequence number again", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    async prepare() {
      const scene = await openBoxes();
      await scene.world.call("n1", async ({ objects }) => {
        await objects.call("box", "a", "note", ["old"], { id: "old" });
        await objects.call("box", "a", "add", ["older"]);
      });
      return scene;
    },
    async call({ objects, host }, scene) {
      await objects.call("box", "a", "delete", [], { id: "delete" });
      deepEqual(await objects.list("box"), []);
      scene.jumped ??= jump(scene.world, 3_700_000);
      await sleep(host, 7_000);
    },
    async check(_, { world }) {
      await settles(world, "n1", async ({ store }) => deepEqual(await keysIn(store), []));
      const all = await world.call("n1", async ({ objects }) => {
        await objects.call("box", "a", "note", ["new"]);
        return objects.call("box", "a", "all");
      });
      deepEqual([all.words, all.items, all.alarm], [["new"], ["new"], null]);
      ok(all.sequence > 2, `the sequence number ${all.sequence} was used before`);
    },
    only: isWrite,
    repeats: 1,
  });
  t.true(isShort || counts.trials > 10);
});

// --- Workflows -------------------------------------------------------------------------------------------------------------

/** Returns a function that runs a step, and records its attempts. Each attempt has another result. */
function stepsOn(host, attempts) {
  return (run, name, given, options) =>
    run.step(
      name,
      async ({ idempotencyKey: key, attempt }) => {
        const one = {
          name,
          key,
          given,
          result: `${name} ${attempts.length}`,
          node: host.id,
          life: host.epoch,
        };
        attempts.push(one);
        await sleep(host, 5);
        one.hasEnded = true;
        if (name === "flaky" && attempt === 1) throw new Error("not yet");
        return one.result;
      },
      { backoffMs: 10, ...options },
    );
}

/** All attempts of a step have the same key, and got the same results of earlier steps. Returns these results by step. */
function givenToSteps(attempts) {
  const byName = Object.entries(Object.groupBy(attempts, ({ name }) => name));
  for (const [name, all] of byName)
    for (const { key, given } of all) deepEqual([name, key, given], [name, all[0].key, all[0].given]);
  equal(new Set(attempts.map(({ key }) => key)).size, byName.length);
  return Object.fromEntries(byName.map(([name, [{ given }]]) => [name, given]));
}

const keepMs = 600_000;

async function leavesTheStore(world) {
  for (const ms of [keepMs, 3_700_000]) {
    jump(world, ms + 60_000);
    await world.runFor(6_500);
  }
  await settles(world, "n1", async ({ store }) => deepEqual(await keysIn(store), []));
}

test.serial(
  "a run records one result for each step, gets each event once, and leaves the store",
  async (t) => {
    const define = (attempts) => (host) => {
      const step = stepsOn(host, attempts);
      const run = async (run, input) => {
        const first = await step(run, "first", input);
        const both = await Promise.all([step(run, "flaky", first), run.child("ship", "shipping", first)]);
        await run.sleep("rest", 10);
        const events = [await run.waitForEvent("paid"), await run.waitForEvent("paid")];
        return [first, both, events, await step(run, "last", both)];
      };
      const shipping = defineWorkflow({ keepMs, run: (run, input) => step(run, "pack", input) });
      return { order: defineWorkflow({ keepMs, run }), shipping };
    };
    let trials = 0;
    const counts = await faultAtEveryStep({
      ...usual,
      async prepare() {
        const attempts = [];
        return { world: await open(define(attempts)), at: "n1", attempts };
      },
      async call({ objects }) {
        await objects.call("order", "7", "start", ["input"]);
        for (const id of ["a", "b"]) await objects.call("order", "7", "send", ["paid", id], { id });
        return resultOf(objects, "order", "7");
      },
      meanwhile: ({ world }) => deploy(world, "n2"),
      async check([first, both, events, last], { world, attempts }, { fault }) {
        deepEqual(givenToSteps(attempts), { first: "input", flaky: first, pack: first, last: both });
        deepEqual(events, ["a", "b"]);
        for (const result of [first, ...both, last])
          ok(attempts.some((one) => one.result === result && one.hasEnded));
        if (!["kill", "slow"].includes(fault))
          deepEqual(attempts.map(({ name }) => name).sort(), ["first", "flaky", "flaky", "last", "pack"]);
        // This takes longer than the run.
        if (trials++ % 16 === 0) await leavesTheStore(world);
      },
      faults: [...usual.faults, "twice"],
      only: isWrite,
      repeats: 2,
      trialsMax: depth(50),
    });
    t.true(isShort || counts.trials > 20);
  },
);

test.serial("a cancelled run stops its child, and undoes its step after the step has ended", async (t) => {
  const define = (attempts) => (host) => {
    const step = stepsOn(host, attempts);
    const undoing = (name, wait) => async (run) => {
      try {
        await step(run, `book ${name}`);
        await wait(run);
      } catch (error) {
        await step(run, `release ${name}`, undefined, { cleanup: true });
        throw error;
      }
    };
    return {
      trip: defineWorkflow({ run: undoing("trip", (run) => run.child("stay", "hotel")) }),
      hotel: defineWorkflow({ run: undoing("hotel", (run) => run.waitForEvent("never")) }),
    };
  };
  const cancel = ({ objects }) => objects.call("trip", "7", "cancel", []).catch(() => {});
  const counts = await faultAtEveryStep({
    ...usual,
    async prepare() {
      const attempts = [];
      return { world: await open(define(attempts)), at: "n1", attempts };
    },
    async call(node) {
      await node.objects.call("trip", "7", "start", []);
      await sleep(node.host, 40);
      await cancel(node);
      return resultOf(node.objects, "trip", "7").catch((error) => error.name);
    },
    meanwhile: ({ world }) => world.on("n1", cancel),
    async check(ending, { world, attempts }) {
      equal(ending, "WorkflowCancelledError");
      const statuses = async ({ objects }) => {
        // The slow step may still hold up this node's reads.
        for (const id of await objects.list("hotel", { timeoutMs: 2 * usual.slowMs }))
          equal((await objects.call("hotel", id, "inspect")).status, "cancelled");
      };
      await settles(world, "n1", statuses, { withinMs: 0, idleMs: 2_500 });
      const names = attempts.map(({ name }) => name);
      for (const name of ["trip", "hotel"])
        if (names.includes(`book ${name}`))
          ok(names.indexOf(`release ${name}`) > names.lastIndexOf(`book ${name}`), names.join());
      if (names.includes("book hotel"))
        ok(names.indexOf("release trip") > names.indexOf("release hotel"), names.join());
      givenToSteps(attempts);
    },
    only: isWrite,
    repeats: 2,
    trialsMax: depth(40),
  });
  t.true(isShort || counts.trials > 20);
});

/** With `hasWorker`, n3 works on the tasks of the runs. */
async function openAlbums(hasWorker) {
  const [done, log] = [[], new OutsideLog()];
  const album = defineWorkflow({ run: (run) => run.task("resize", "rome") });
  const connect = async (host, objects, world) => {
    log.world = world;
    const options = { log: log.on(host), voters: world.ids, leaseMs: 2_000, timeoutMs: 1_500 };
    host.queues = await createQueues(host, options);
    const tasks = createTasks(host, host.queues);
    if (host.id === "n3") await tasks.work("resize", ({ id, input }) => `${input} ${done.push(id)}`);
    else await connectTasks(objects, tasks);
  };
  return { world: await open(() => ({ album }), hasWorker ? 3 : 2, connect), at: "n1", done };
}

test.serial("a run adds its task once, and gets the task's output", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    prepare: () => openAlbums(true),
    async call({ objects }) {
      await objects.call("album", "7", "start", []);
      return resultOf(objects, "album", "7");
    },
    async check(output, { world, done }) {
      await settles(world, "n1", async ({ host }) => equal(host.queues.metrics().messages, 0));
      deepEqual([output, done.length], ["rome 1", 1]);
    },
    only: (step) => step.node !== "n3" && isWrite(step),
    repeats: 1,
  });
  t.true(isShort || counts.trials > 20);
});

test.serial("a cancelled run leaves no task in the queue", async (t) => {
  const counts = await faultAtEveryStep({
    ...usual,
    prepare: () => openAlbums(false),
    async call({ objects, host }) {
      await objects.call("album", "7", "start", []);
      await sleep(host, 20);
      await objects.call("album", "7", "cancel", []);
      return resultOf(objects, "album", "7").catch((error) => error.name);
    },
    async check(ending, { world }) {
      equal(ending, "WorkflowCancelledError");
      await settles(world, "n1", async ({ host }) => equal(host.queues.metrics().messages, 0));
    },
    only: isWrite,
    repeats: 1,
    trialsMax: depth(21),
  });
  t.true(isShort || counts.trials > 20);
});
