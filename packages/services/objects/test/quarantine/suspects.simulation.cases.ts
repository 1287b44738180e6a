// Steps and alarms that were lost repeatedly. suspects.trial.ts has more combinations with jobs.
import test from "ava";
import { Quarantine } from "../../src/node/quarantine.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { onObjects, onStore, upTo } from "../support/store.ts";
import { crashNextToOthers } from "../support/suspects.ts";

test.serial("suspects: a job that crashes its process parks no step or alarm [slow]", async (t) => {
  const { crashes, ...rest } = await crashNextToOthers({ guilty: "job", afterMs: 2_000 });
  t.deepEqual(rest, { unfinished: 0, parked: 1 });
  t.true(crashes >= 7);
});

test.serial(
  "suspects: work that never ends shares a limited time, in an order that each loss reverses",
  (t) =>
    onStore("suspects", async ({ host }) => {
      const { signal } = new AbortController();
      const parts = { host, options: { lostAttemptsMax: 7 }, stopped: signal, warn() {} };
      const quarantine = new Quarantine(parts, { hasDelays: true });
      const secondsOf = (ids, losses, began = host.clock.now()) =>
        Promise.all(
          ids.map(async (id) => {
            await quarantine.enter({ id, losses, signal });
            return Math.round((host.clock.now() - began) / 1_000);
          }),
        );
      t.deepEqual(await secondsOf(["b", "a", "c"], 4), [60, 40, 80]);
      t.deepEqual(await secondsOf(["b", "a", "c"], 5), [190, 290, 90]);
      t.is(Math.max(...(await secondsOf(upTo(100).map(String), 6))), 774);
    }),
);

test.serial("suspects: a retry after an ordinary failure does not wait again", (t) => {
  const work = ({ attempt }) =>
    attempt <= 3 ? new Promise(() => {}) : attempt === 4 ? Promise.reject(new Error("No")) : 1;
  const flow = defineWorkflow({ run: (run) => run.step("work", work, { backoffMs: 1 }) });
  return onObjects(
    () => ({ flow }),
    {},
    async (scene) => {
      await scene.objects.call("flow", "1", "start");
      for (const _ of upTo(3)) await scene.restart().then(() => scene.pause(2_500));
      t.like(await scene.objects.call("flow", "1", "inspect"), { status: "running" });
      await scene.pause(11_000);
      t.like(await scene.objects.call("flow", "1", "inspect"), { status: "completed" });
    },
  );
});

test.serial("suspects: waiting alarms delay neither a new alarm nor one that is set again", (t) => {
  const rang = [];
  const box = {
    initial: 0,
    methods: { set: (object, afterMs) => object.setAlarm({ afterMs }) },
    onAlarm: ({ name }) => void rang.push(name),
  };
  return onObjects(
    () => ({ box }),
    {},
    async ({ objects, store, pause }) => {
      await Promise.all(upTo(257).map((i) => objects.call("box", `${i}`, "set", [5_000])));
      for await (const { key, value } of store.entries({ prefix: "$objects/due/box/" }))
        await store.put(key, `${value}   `);
      await pause(6_000);
      for (const name of ["0", "new"]) await objects.call("box", name, "set", [1]);
      await pause(1_500);
      t.deepEqual(rang.sort(), ["0", "new"]);
    },
  );
});
