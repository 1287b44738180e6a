// How a node registers, and hands objects over. The test writes the entries of the other nodes.
import { TimeoutError } from "@coterie/host";
import { StoreLimitError } from "@coterie/store";
import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { decodeMember, encodeMember, holdOf, Placement } from "../../src/core/placement.ts";
import { drainObjects } from "../../src/index.ts";
import { Handover } from "../../src/node/placement/handover.ts";
import { manualClock } from "../support/clock.ts";
import { onObjects, upTo } from "../support/store.ts";

const fails = () => Promise.reject(new TimeoutError("The store has not answered."));
const member = (id, more) => ({
  ...{ id, session: id, isLeaving: false, seen: 1e9, workflows: new Set(), held: new Set() },
  ...{ versions: new Map([["box", 1]]), ...more },
});
const both = new Placement(new Map(["n1", "n2"].map((id) => [id, member(id)])));
const namesOn = (id) =>
  upTo(30)
    .map(String)
    .filter((name) => both.home("box", name, 1).id === id);
const [[staying], [moving, alsoMoving]] = [namesOn("n1"), namesOn("n2")];

function define(scene) {
  scene.log ??= [];
  const { log, pause } = scene;
  const work = (object, ms) =>
    object.background(async (signal) => {
      log.push(`work ${object.name}`);
      signal.addEventListener("abort", () => log.push(`aborted ${object.name}`));
      await pause(ms);
    });
  const methods = {
    work,
    add: (object) => ++object.state,
    slowly: (object, ms) => pause(ms).then(() => work(object, 1)),
    visits: ({ memory }) => memory.set(memory.size, 0).size,
    ringIn: (object, afterMs) => object.setAlarm({ afterMs }),
  };
  return { box: { initial: 0, methods, onAlarm: (object) => log.push(`alarm ${object.name}`) } };
}

const withNodes = (options, act) =>
  onObjects(define, options, (scene) => {
    const { store, pause } = scene;
    return act(
      Object.assign(scene, {
        join: (more) =>
          store.put("$objects/nodes/n2", encodeMember(member("n2", more))).then(() => pause(20)),
        part: () => store.delete("$objects/nodes/n2").then(() => pause(20)),
        own: async () => decodeMember("n1", (await store.get("$objects/nodes/n1"))?.value),
        call: (name, method, ...args) =>
          scene.objects.call("box", name, method, args, { timeoutMs: 300 }).catch((error) => error.name),
      }),
    );
  });

test("placement: a node registers again after it has lost its entry or its lease, and follows the list after a failed watch", (t) =>
  withNodes({ leaseMs: 600 }, async ({ store, once, pause, own, join, part, metric, restart, call }) => {
    once("txn", /nodes/, fails);
    await store.delete("$objects/nodes/n1");
    await pause(500);
    t.truthy(await own());

    let lease = null;
    once("lease", /ttlMs/, async (real) => (lease = await real()));
    once("watch", /nodes/, async function* (real) {
      for await (const change of real()) yield change.key.endsWith("n2") ? await fails() : change;
    });
    await restart();
    once("lease", /ttlMs/, fails);
    await apiOf(store).propose({ type: "revoke", lease: lease.id });
    await pause(1_000);
    t.is(await call("a", "add"), 1);

    once("range", /nodes/, fails);
    await join();
    await pause(500);
    t.is(metric("nodes"), 2);
    await part();
    t.is(metric("nodes"), 1);
  }));

test("placement: a node that joins runs nothing until the other nodes have seen it, or for two seconds", (t) =>
  withNodes({}, async ({ join, restart, call, pause, own, store }) => {
    await join({ seen: 0 });
    t.true((await own()).seen >= (await store.get("$objects/nodes/n2")).revision);
    await restart();
    t.is(await call(staying, "add"), "TimeoutError");
    await join({ seen: (await store.get("$objects/nodes/n1")).created - 1 });
    t.is(await call(staying, "add"), "TimeoutError");
    await join({ seen: store.revision, held: new Set([holdOf("box", staying)]) });
    t.deepEqual([await call(staying, "add"), await call(namesOn("n1")[1], "add")], ["TimeoutError", 1]);
    await join({ seen: 0 });
    await restart();
    await pause(2_000);
    t.is(await call(staying, "visits"), 1);
  }));

test("placement: the entry ends with exactly the objects that still work, even if they end during its write", (t) =>
  withNodes({}, async ({ join, part, call, pause, own, once, log, metric }) => {
    const held = async () => [...(await own()).held];
    await call(moving, "work", 100);
    await call(alsoMoving, "work", 1_000);
    await call(staying, "work", 9_000);
    once("txn", /nodes\/n1/, (real) => pause(200).then(real));
    await join();
    t.is(await call(moving, "visits"), 1);
    await pause(300);
    t.deepEqual(await held(), [holdOf("box", alsoMoving)]);
    once("txn", /nodes\/n1/, fails);
    await pause(1_200);
    t.deepEqual([await held(), metric("awake"), log.length], [[], 1, 3]);
    await part();
    t.is(await call(moving, "visits"), 1);
  }));

test("placement: an object that has been on another node has no memory, and a node that is not listed aborts its work", (t) =>
  withNodes({}, async ({ join, part, call, pause, once, store, log }) => {
    for (const name of [moving, staying]) await call(name, "visits");
    await join();
    await part();
    t.deepEqual([await call(moving, "visits"), await call(staying, "visits")], [1, 2]);

    await call(staying, "work", 9_000);
    const slow = call(moving, "slowly", 50);
    await pause(10);
    once("txn", /nodes\/n1/, (real) => pause(100).then(real));
    await store.delete("$objects/nodes/n1");
    await pause(80);
    t.deepEqual(log, [`work ${staying}`, `aborted ${staying}`]);
    await slow;
  }));

test("placement: an alarm runs only on the node of its object, and at once when the object comes back", (t) =>
  withNodes({}, async ({ join, part, call, pause, log }) => {
    for (const name of [moving, staying]) await call(name, "ringIn", 100);
    await join();
    await pause(2_500);
    t.deepEqual(log.splice(0), [`alarm ${staying}`]);
    await part();
    t.deepEqual(log, [`alarm ${moving}`]);
  }));

test("placement: a node that closes finishes its calls, runs only the alarms of working objects, and leaves the list", (t) =>
  withNodes({}, async ({ objects, call, pause, own, log, metric }) => {
    await call("a", "work", 9_000);
    for (const name of "ab") await call(name, "ringIn", 50);
    const abort = new AbortController();
    const drained = drainObjects(objects, { signal: abort.signal, timeoutMs: 60_000 });
    await pause(200);
    t.like(await own(), { isLeaving: true, held: new Set([holdOf("box", "a")]) });
    abort.abort();
    await drained;
    t.deepEqual([log.splice(0), metric("works_interrupted")], [["work a", "alarm a", "aborted a"], 1]);
    const last = call("c", "slowly", 100);
    await objects[Symbol.asyncDispose]();
    t.deepEqual([await last, await own(), await call("c", "add")], [undefined, undefined, "StoppedError"]);
  }));

test("placement: a hold ends at its own limit, which later changes of the list do not move", (t) => {
  const limitMs = 8_000;
  const [clock, aborted] = [manualClock(), []];
  const registry = {
    ...{ isListed: true, isLeaving: false },
    hold: (held) => (registry.held = held.size),
  };
  const options = { moveMs: limitMs, graceMs: 2_000 };
  const handover = new Handover({ host: { clock }, options, counters: {}, warn() {}, stopped: {} }, registry);
  const all = ["early", "late", "back", "ended"].map((name) => ({
    ...{ keys: { type: "box", name }, isOwned: true, isHome: name === "late", hasWork: true },
    abortWorks: (_, Reason) => aborted.push(`${name} ${Reason?.name}`),
  }));
  const [early, late, back, ended] = all;
  handover.review(all);
  t.is(registry.held, 3);
  clock.pass(limitMs / 2 - 1);
  [late.isHome, back.isHome] = [false, true];
  handover.release(ended);
  handover.review([early, late, back]);
  t.deepEqual(
    all.map((one) => handover.movingOf(one)),
    ["soon", "soon", undefined, undefined],
  );
  clock.pass(1);
  t.deepEqual([handover.movingOf(early), registry.held], ["now", 2]);
  clock.pass(limitMs / 2);
  t.deepEqual([aborted, registry.held], [["early InterruptedError"], 1]);
  handover.close();
  clock.pass(limitMs);
  t.deepEqual([aborted.length, handover.size], [1, 0]);
});

test("placement: an alarm that was due at a start is counted before it runs, and also runs if the store is full", async (t) => {
  for (const [instead, afterMs] of [
    [() => Promise.reject(new StoreLimitError("Full.")), 0],
    [fails, 1_100],
    [async () => ({ succeeded: false }), 1_100],
  ])
    await withNodes({}, async ({ objects, call, pause, restart, once, log, metric, store }) => {
      await call("a", "ringIn", 50);
      objects.stop();
      await pause(100);
      once("txn", /due\/box[^}]*"value":"1 "/, instead);
      await restart();
      await pause(50);
      t.is(log.length, afterMs === 0 ? 1 : 0);
      await pause(afterMs);
      t.deepEqual(
        [log, metric("alarms"), (await store.range({ prefix: "$objects/due/" })).entries],
        [["alarm a"], 1, []],
      );
    });
});

test("placement: a node that cannot start leaves no entry", (t) =>
  withNodes({}, async ({ objects, once, pause, own, restart }) => {
    objects.stop();
    await pause(10);
    once("range", /nodes/, fails);
    await t.throwsAsync(restart(), { name: "TimeoutError" });
    await pause(10);
    t.is(await own(), undefined);
  }));
