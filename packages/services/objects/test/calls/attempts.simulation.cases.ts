// The node that runs an object. The test plays the calling node, and delays or fails the calls of the store.
import { TimeoutError } from "@coterie/host";
import { StoreLimitError } from "@coterie/store";
import test from "ava";
import { errorOf, isFailure, resultOf } from "../../src/core/calls/outcome.ts";
import { decodeRemoved, encodeRemoved, removedOf } from "../../src/core/storage/removed-summary.ts";
import { onObjects, upTo } from "../support/store.ts";

const fails = () => Promise.reject(new TimeoutError("The store has not answered."));
const thenFails = (real) => real().then(fails);

function define(scene) {
  scene.log ??= [];
  const { log, pause } = scene;
  const methods = {
    add: (object) => ++object.state.count,
    read: (object) => object.state.count,
    async slowly(object, ms) {
      log.push("slowly");
      object.signal.addEventListener("abort", () => log.push("abandoned"));
      await pause(ms);
      return ++object.state.count;
    },
    /** Runs a function of the test as a method. */
    does: (object, index) => scene.acts[index](object),
  };
  scene.acts ??= [];
  scene.run = (act, options, name = "a") =>
    scene.objects.call("box", name, "does", [scene.acts.push(act) - 1], options);
  return {
    box: { initial: { count: 0 }, methods, onAlarm: (object) => scene.onAlarm(object), ...scene.more },
  };
}

/** `send` passes a message of another node, and returns the list that gets the responses to it. */
const withBox = (options, act) =>
  onObjects(define, options, async (scene) => {
    const { store, pause } = scene;
    let to = null;
    const learn = async () => (to = JSON.parse((await store.get("$objects/nodes/n1")).value).session);
    await learn();
    let attempts = 0;
    const send = (fields = {}) => {
      const responses = [];
      const attempt = fields.attempt ?? ++attempts;
      const request = {
        ...{ kind: "call", session: "far", attempt, number: attempt, floor: 1, since: store.revision, to },
        ...{
          type: "box",
          name: "a",
          version: 1,
          method: "add",
          values: [""],
          chain: [],
          isRetry: false,
          timeoutMs: 5_000,
        },
      };
      scene.objects.activations.receive({ ...request, ...fields }, ({ kind, outcome }) =>
        responses.push(
          outcome ? `${kind} ${isFailure(outcome) ? errorOf(outcome).name : resultOf(outcome)}` : kind,
        ),
      );
      return responses;
    };
    const ask = async (fields) => {
      const responses = send(fields);
      await pause(50);
      return responses.join();
    };
    const { restart } = scene;
    await act(Object.assign(scene, { send, ask, restart: () => restart().then(learn) }));
  });

const slowly = (ms) => ({ method: "slowly", values: ["", `${ms}`] });

test("attempts: a copy, a late attempt and an attempt for an earlier process never run", (t) =>
  withBox({}, async ({ send, ask, pause }) => {
    const first = send({ attempt: 5, ...slowly(200) });
    t.deepEqual([await ask({ attempt: 5 }), await ask({ attempt: 5, kind: "probe" })], ["", ""]);
    await pause(200);
    for (const fields of [
      { attempt: 5 },
      { attempt: 5, kind: "probe" },
      { attempt: 4 },
      { attempt: 6, kind: "probe" },
      { attempt: 7, to: "old" },
    ])
      t.is(await ask(fields), "unknown");
    t.is(await ask({ attempt: 8, version: 2 }), "redirected");
    t.deepEqual([first, await ask({ attempt: 1, session: "other" })], [["done 1"], "done 2"]);
  }));

test("attempts: a crowd of calling processes does not make a node forget an open attempt", (t) =>
  withBox({}, async ({ send, ask, pause }) => {
    const first = send({ attempt: 1, ...slowly(200) });
    for (const i of upTo(4_100)) send({ kind: "probe", session: `${i}`, attempt: 1 });
    t.is(await ask({ attempt: 1 }), "");
    await pause(200);
    t.deepEqual(first, ["done 1"]);
  }));

test("attempts: an attempt that is withdrawn or too late has one response and no effect, wherever it waits", (t) =>
  withBox({}, async ({ send, ask, pause, once, log }) => {
    const withdraw = (attempt) => send({ kind: "probe", withdraw: true, attempt });
    const slowRead = () => once("get", /data/, (real) => pause(20).then(real));
    const all = [
      send(slowly(100)),
      send(),
      send({ startMs: 30 }),
      send({ timeoutMs: 30 }),
      send(slowly(100)),
      send(),
    ];
    await pause(10);
    withdraw(2);
    await pause(25);
    t.deepEqual(all.map(String), ["", "rejected TimeoutError", "rejected TimeoutError", "", "", ""]);
    await pause(100);
    withdraw(5);
    await pause(200);
    t.deepEqual(all.map(String), [
      "done 1",
      "rejected TimeoutError",
      "rejected TimeoutError",
      "redirected",
      "done TimeoutError",
      "done 2",
    ]);
    t.deepEqual(log, ["slowly", "slowly", "abandoned"]);

    slowRead();
    const reading = send({ name: "b" });
    await pause(5);
    withdraw(7);
    slowRead();
    t.is(await ask({ name: "c", startMs: 10 }), "rejected TimeoutError");
    slowRead();
    t.is(await ask({ name: "d", timeoutMs: 10 }), "redirected");
    t.deepEqual(reading, ["rejected TimeoutError"]);
    for (const name of "bcd") t.is(await ask({ name }), "done 1");
  }));

test("attempts: whatever a retry has answered, the first attempt gets the same answer, even after a restart", (t) =>
  withBox({}, async ({ ask, restart }) => {
    await ask({ id: "used" });
    const retries = [{ method: "read" }, { method: "missing" }, { method: "does" }, { id: "used" }, {}];
    const answers = [];
    for (const [i, fields] of retries.entries())
      answers.push(await ask({ number: 100 + i, isRetry: true, ...fields }));
    t.deepEqual(answers, ["done 1", "done UnknownMethodError", "done TypeError", "done 1", "done 2"]);
    await restart();
    for (const [i, answer] of answers.entries()) t.is(await ask({ number: 100 + i }), answer);
    await ask({ number: 200, floor: 200 });
    await ask({ number: 150, floor: 150 });
    t.deepEqual(
      [await ask({ number: 160 }), await ask({ number: 201, method: "read" })],
      ["done OutcomeUnknownError", "done 3"],
    );
  }));

test("attempts: after a failed call of the store, the response tells what is known, and memory has nothing unstored", (t) =>
  withBox({}, async ({ ask, once, restart, store, run }) => {
    const full = () => Promise.reject(new StoreLimitError("Full."));
    once("get", /data/, fails);
    t.is(await ask(), "redirected");
    for (const [instead, wanted] of [
      [fails, "unknown"],
      [full, "rejected ObjectLimitError"],
      [thenFails, "unknown"],
    ]) {
      once("txn", /data/, instead);
      t.is(await ask({ id: "one" }), wanted);
    }
    once("txn", /data/, fails);
    t.deepEqual(
      [await ask({ method: "read" }), await ask({ id: "one" }), await ask({ id: "two" })],
      ["redirected", "done 1", "done 2"],
    );

    await run(({ items }) => items.add(1) + items.add(2));
    await restart();
    const halfway = async function* (real) {
      yield (await real().next()).value;
      await fails();
    };
    once("entries", /0000r/, halfway);
    t.deepEqual([await ask({ id: "two" }), await ask({ id: "two" })], ["redirected", "done 2"]);
    once("entries", /0000i/, halfway);
    const count = async (object) => (object.state.count = (await object.items.page().catch(() => [])).length);
    t.is(await run(count), 2);

    await store.put("$objects/data/box/b\0", '{"format":2}\n{}');
    t.is(await ask({ name: "b" }), "rejected ObjectVersionError");
  }));

test("attempts: calls keep their order after a conflict, and a method that saw lost changes runs again", (t) =>
  withBox({}, async ({ send, ask, pause, store, log }) => {
    await ask();
    const key = "$objects/data/box/a\0";
    const change = async () =>
      store.put(key, (await store.get(key)).value.replace(/"count":(\d+)/, '"count":$10'));
    await change();
    t.is(await ask({ method: "read" }), "done 10");
    await change();
    const all = [send(), send(), send(slowly(30)), send()];
    await pause(200);
    t.deepEqual(
      [all.join(), log],
      ["done 101,done 102,done 103,done 104", ["slowly", "abandoned", "slowly"]],
    );
  }));

test("attempts: a retry does not run if a removed record may have known it, also if that record goes during the call", (t) =>
  withBox({}, async ({ ask, once, store }) => {
    const remove = (since) => store.put("$objects/removed/box", encodeRemoved(removedOf("other", since, 0)));
    const retry = (name, since) => ask({ name, since, isRetry: true });
    const unknown = "done OutcomeUnknownError";
    for (const [name, since] of [
      ["a", 1],
      ["b", 2],
    ]) {
      once("txn", /data/, (real) => remove(since).then(real));
      t.is(await retry(name, since), unknown);
    }
    await ask({ name: "c" });
    t.deepEqual(
      [await retry("c", 2), await retry("c", 3), await retry("d", 3)],
      [unknown, "done 2", "done 1"],
    );
    await remove(store.revision);
    once("get", /removed/, fails);
    t.deepEqual(
      [await ask({ name: "e", since: 1 }), await ask({ name: "e", since: 1 })],
      ["redirected", "done 1"],
    );
  }));

test("attempts: removed records are summed up first, also if the summary's write fails or another node writes it", (t) =>
  withBox({}, async ({ run, once, store, pause, host }) => {
    const key = "$objects/removed/box";
    for (const [i, name] of ["a", "b", "c"].entries()) {
      await run((object) => upTo(i + 1).forEach(object.broadcast), {}, name);
      await run((object) => object.delete(), {}, name);
    }
    once("txn", /removed/, (real) => store.put(key, encodeRemoved(removedOf("other", 1, 9))).then(real));
    once("txn", /removed/, fails);
    const wall = host.clock.wall.bind(host.clock);
    host.clock.wall = () => wall() + 3_600_000;
    await pause(10_000);
    t.deepEqual((await store.range({ prefix: "$objects/d" })).entries, []);
    t.deepEqual(Object.values(decodeRemoved((await store.get(key)).value).sequences).sort(), [1, 2, 3, 9]);
  }));

test("attempts: background work starts only for a committed method, and a deletion ends it and the memory", (t) =>
  withBox({ idleMs: 100 }, async ({ run, once, pause, log, metric, warnings }) => {
    const work = (object, name) => {
      object.state.count++;
      object.memory.set("kept", true);
      object.background((signal) => {
        log.push(name);
        return new Promise((_, reject) =>
          signal.addEventListener("abort", () => reject(log.push(`${name} aborted`))),
        );
      });
    };
    await t.throwsAsync(run((object) => work(object, "thrown") ?? fails()));
    await t.throwsAsync(run((object) => work(object, "unstorable") ?? Symbol()));
    once("txn", /data/, fails);
    await run((object) => work(object, "old"));
    await run((object) => object.background(fails));
    await pause(500);
    t.deepEqual([await run(({ memory }) => memory.size), log, warnings.length], [1, ["old"], 1]);
    await t.throwsAsync(run((object) => object.delete() ?? fails()));
    t.deepEqual(log, ["old"]);
    await run((object) => object.delete() ?? work(object, "new"));
    t.deepEqual([await run(({ memory }) => memory.size), log], [0, ["old", "old aborted", "new"]]);
    await run((object) => object.delete());
    await pause(500);
    t.deepEqual([metric("awake"), warnings.length], [0, 1]);
  }));

test("attempts: an object that is called again is not put to sleep during its method", (t) =>
  withBox({ idleMs: 100, awakeMax: 1 }, async ({ send, ask, pause, metric }) => {
    await ask();
    const first = send(slowly(400));
    await ask({ name: "b" });
    await pause(200);
    const second = send();
    await pause(400);
    t.deepEqual([first, second, metric("conflicts"), metric("awake")], [["done 2"], ["done 3"], 0, 0]);
  }));

test("attempts: a method that has ended or timed out can no longer use its object", (t) =>
  withBox({ methodTimeoutMs: 100 }, async (scene) => {
    const { run } = scene;
    const contexts = [];
    await run((object) => void contexts.push(object));
    await t.throwsAsync(run((object) => new Promise(() => contexts.push(object))));
    const uses = [
      (object) => (object.state = {}),
      (object) => object.broadcast(1),
      (object) => object.items.add(1),
      (object) => object.items.page(),
      (object) => object.items.delete({ before: 1 }),
      (object) => object.setAlarm({ at: 1 }),
      (object) => object.delete(),
      (object) => object.background(() => {}),
      (object) => object.call("box", "b", "add"),
    ];
    for (const use of uses)
      for (const [i, name] of ["ObjectOptionError", "TimeoutError"].entries())
        await t.throwsAsync(async () => use(contexts[i]), { name });
    t.deepEqual([contexts[1].signal.aborted, await scene.objects.list("box")], [true, []]);
    const state = { count: 1, list: [null, new Uint8Array(1)] };
    await run((object) => void contexts.push(Object.assign(object, { state })));
    t.throws(() => contexts[2].state.count++, { name: "TypeError" });
    t.throws(() => contexts[2].state.list.push(1), { name: "TypeError" });
    t.deepEqual([contexts[2].state, Object.isFrozen(state)], [state, false]);
  }));

test("attempts: each limit of a call accepts its maximum, and rejects more without a change", (t) =>
  withBox({}, async ({ run }) => {
    const text = (bytes) => "é".repeat(100).padEnd(bytes - 102);
    const limits = [
      (object, more) => void Object.assign(object, { state: text(262_144 + more) }),
      (object, more) => object.items.add(text(131_072 + more)),
      (object, more) => object.broadcast(text(131_072 + more)),
      (object, more) => object.items.add(1) && text(131_072 + more),
      (_, more) => text(4_194_304 + more),
      (object, more) =>
        void upTo(1_000 + more).map((i) => (i % 2 ? object.items.add(i) : object.broadcast(i))),
      (object, more) =>
        void upTo(3 + more).map((i) => (i % 2 ? object.items.add : object.broadcast)(text(100_000))),
    ];
    const look = () => run(({ items, sequence, state }) => [items.last, sequence, state.length]);
    for (const act of limits) {
      const before = await look();
      await t.throwsAsync(
        run((object) => act(object, 1)),
        { code: "OBJECTS_LIMIT" },
      );
      t.deepEqual(await look(), before);
      await run((object) => act(object, 0));
    }
    for (const act of [(object) => (object.state = undefined), (object) => object.items.add(undefined)])
      await t.throwsAsync(run(act), { code: "OBJECTS_VALUE" });
    for (const when of [{}, { at: 1, afterMs: 1 }, { at: Number.NaN }, { at: 8.64e15 + 2 }])
      await t.throwsAsync(
        run((object) => object.setAlarm(when)),
        { code: "OBJECTS_OPTION" },
      );
  }));

test("attempts: each kind of change is stored on its own, and items keep their numbers", (t) =>
  withBox({}, async (scene) => {
    const { run, restart } = scene;
    const look = async ({ items, alarm, sequence, state }) =>
      `${(await items.page()).map(({ number }) => number)}/${items.last} ${await items.get(2)} ${alarm} ${sequence} ${state.count}`;
    for (const [act, wanted, isListed = true] of [
      [(object) => object.setAlarm({ at: 4e15 + 0.5 }), "/0 undefined 4000000000000001 0 0"],
      [(object) => object.clearAlarm(), "/0 undefined null 0 0"],
      [(object) => object.delete(), "/0 undefined null 0 0", false],
      [(object) => object.broadcast(1), "/0 undefined null 1 0"],
      [({ items }) => [..."abc"].map(items.add), "1,2,3/3 b null 1 0"],
      [({ items }) => items.delete({ before: 3 }), "3/3 undefined null 1 0"],
      [({ items }) => items.delete({ before: 1 }), "3/3 undefined null 1 0"],
      [({ items }) => items.delete({ before: 99 }), "/3 undefined null 1 0"],
      [({ items }) => items.add("d"), "4/4 undefined null 1 0"],
      [(object) => [object.items.add("e"), object.delete(), object.items.add("f")], "6/6 undefined null 1 0"],
      [
        (object) => [
          object.state.count++,
          object.setAlarm({ at: 8e15 }),
          object.delete(),
          object.broadcast(2),
        ],
        "/6 undefined null 2 0",
        false,
      ],
      [(object) => [object.delete(), object.state.count++], "/6 undefined null 2 1"],
      [(object) => object.state.count--, "/6 undefined null 2 0"],
    ]) {
      await run(act);
      await restart();
      t.deepEqual(
        [await run(look), await scene.objects.list("box")],
        [wanted, isListed ? ["a"] : []],
        `${act}`,
      );
    }
  }));

test("attempts: a migration runs once for its state, also if the method only reads or changes an item", (t) =>
  withBox({}, async (scene) => {
    const { run, restart } = scene;
    const upgrade = (version, migrate) => {
      scene.more = { version, migrate };
      return restart();
    };
    const read = () => run(({ state }) => state.count);
    await run(({ state }) => state.count++);
    await upgrade(2, ({ count }, from) => ({ count: 10 * count + from }));
    await run(({ items }) => items.add(1));
    t.deepEqual([await read(), await run(({ state }) => state.count, {}, "new")], [11, 0]);
    let drawn = 0;
    await upgrade(3, () => ({ count: ++drawn }));
    t.is(await read(), await read());
    await upgrade(4, () => {});
    await t.throwsAsync(read(), { code: "OBJECTS_VALUE" });
  }));

test("attempts: an alarm runs again after a failure of its handler, its commit or the index, and never early", (t) =>
  withBox({}, async (scene) => {
    const { run, pause, once, log, store, host } = scene;
    const rang = async (ms) => pause(ms).then(() => log.splice(0).length);
    scene.onAlarm = () => log.push("rang") && fails();
    const at = Math.floor(host.clock.wall()) + 10;
    await run((object) => object.setAlarm({ at }));
    t.deepEqual([await rang(500), await rang(1_000), await rang(1_000), await rang(1_000)], [1, 1, 0, 1]);
    scene.onAlarm = () => log.push("rang");
    await run((object) => object.setAlarm({ at }));
    t.deepEqual([await rang(100), await rang(9_000)], [1, 0]);

    scene.onAlarm = (object) => log.push(object.state.count++);
    await run((object) => object.setAlarm({ afterMs: 50 }));
    once("txn", /data/, fails);
    t.deepEqual([await rang(100), await rang(1_100)], [1, 1]);
    once("range", /due\/box/, fails);
    await run((object) => object.setAlarm({ afterMs: 0 }));
    t.is(await rang(2_200), 1);

    // A method moves the alarm while the alarm waits for that method.
    await run((object) => object.setAlarm({ afterMs: 20 }));
    await run((object) => pause(100).then(() => object.setAlarm({ afterMs: 300 })));
    t.deepEqual([await rang(250), await rang(100)], [0, 1]);

    // Another node has written an alarm that is long overdue.
    const key = "$objects/data/box/a\0";
    const value = (await store.get(key)).value.replace('"alarm":null', '"alarm":1');
    await store.txn({
      do: [
        { put: key, value },
        { put: "$objects/due/box/0000000000000001/a", value: "1" },
      ],
    });
    t.deepEqual([await rang(11_000), (await store.range({ prefix: "$objects/due/" })).entries], [1, []]);
  }));

test("attempts: the list of names steps over long objects and deleted ones", (t) =>
  withBox({}, async ({ run, objects }) => {
    const sizes = { a: 98, b: 0, "b!": 250, c: 99, d: 120, e: 0 };
    for (const [name, size] of Object.entries(sizes))
      await run((object) => upTo(size).map(object.broadcast).length + object.state.count++, {}, name);
    await run((object) => object.delete(), {}, "d");
    const names = ["a", "b", "b!", "c", "e"];
    for (const after of [undefined, ...names])
      for (const limit of [1, 3, 9])
        t.deepEqual(
          await objects.list("box", { after, limit }),
          names.filter((name) => name > (after ?? "")).slice(0, limit),
        );
  }));

test("attempts: a subscription ends once, leaves the others running, and reports broadcasts that were removed", (t) =>
  withBox({}, async ({ run, objects, metric, pause, host }) => {
    const abort = new AbortController();
    const [aborted, returned, both, behind] = [abort.signal, undefined, undefined, undefined].map((signal) =>
      objects.subscribe("box", "a", { signal }),
    );
    await behind.ready;
    const waiting = [aborted, returned, both, both].map((one) =>
      one.next().then(({ value }) => value?.message, String),
    );
    abort.abort("aborted");
    for (const _ of [1, 2]) await returned.return();
    await run((object) => upTo(40, 1).forEach(object.broadcast));
    t.deepEqual([await Promise.all(waiting), metric("subscriptions")], [["aborted", undefined, 1, 2], 2]);

    await run((object) => object.delete());
    const wall = host.clock.wall.bind(host.clock);
    host.clock.wall = () => wall() + 3_600_000;
    await pause(10_000);
    await run((object) => object.broadcast("new"));
    await t.throwsAsync(behind.next(), { code: "OBJECTS_BROADCASTS_LOST" });
    const open = objects.subscribe("box", "a");
    await open.ready;
    const last = open.next();
    objects.stop();
    await t.throwsAsync(last, { name: "StoppedError" });
    t.throws(() => objects.subscribe("box", "a"), { name: "StoppedError" });
  }));
