// Durable objects and workflows.
import { setTimeout as sleep } from "node:timers/promises";
import { connectTasks, defineObject, defineWorkflow, MethodError, runsOf } from "@coterie/cluster";
import { type Behaviors, codeOf, fail } from "./behavior.ts";

const note = defineObject({
  initial: { text: "" },
  methods: {
    async append({ state }, text: string) {
      state.text = await sleep(5, state.text + text);
      if (text === "fail") fail();
      return state.text.length;
    },
  },
});

export const objects: Behaviors = {
  "an object handles one call at a time": {
    promised: [1, 2, 3],
    async run({ cluster }) {
      const object = (await cluster.objects({ note })).get("note", "1");
      return (await Promise.all([..."abc"].map((text) => object.append(text)))).sort();
    },
  },
  "a method changes nothing if it throws, or if the state exceeds 256 KiB": {
    promised: [true, "OBJECTS_LIMIT", 1],
    async run({ cluster }) {
      const object = (await cluster.objects({ note })).get("note", "1");
      return [
        await object.append("fail").catch((error) => error instanceof MethodError),
        await codeOf(object.append("x".repeat(262_145))),
        await object.append("x"),
      ];
    },
  },
  "a call with a known id returns the earlier result": {
    promised: [1, 1, 2],
    async run({ cluster }) {
      const objects = await cluster.objects({ note });
      const call = (id: string): Promise<unknown> => objects.call("note", "1", "append", ["x"], { id });
      return [await call("a"), await call("a"), await call("b")];
    },
  },
  "a postponed job keeps the slot of its run": {
    promised: ["a", "a", "b"],
    async run({ cluster, tasks }) {
      const seen: unknown[] = [];
      await tasks.work("poll", ({ input, postpone }) => seen.push(input) === 1 && postpone(12_000));
      const flow = defineWorkflow({ concurrencyMax: 1, run: (run) => run.task("poll", run.id) });
      const objects = await cluster.objects({ flow });
      await connectTasks(objects, tasks);
      for (const id of "ab") await objects.get("flow", id).start();
      while (seen.length < 3) await sleep(100);
      return seen;
    },
  },
  "a run starts once, and takes events in order until it ends": {
    promised: ["WORKFLOW_NOT_FOUND", true, false, [1, 2], false],
    async run({ cluster }) {
      const flow = defineWorkflow({
        run: async (run) => [await run.waitForEvent("bid"), await run.waitForEvent("bid")],
      });
      const objects = await cluster.objects({ flow });
      const run = objects.get("flow", "1");
      const starts = [await codeOf(run.send("bid", 0)), await run.start(), await run.start()];
      for (const bid of [1, 2]) await run.send("bid", bid);
      return [...starts, await runsOf(objects).result("flow", "1"), await run.send("bid", 3)];
    },
  },
  "a step has four attempts, and a retry of the run continues there": {
    promised: { code: "WORKFLOW_FAILED", charges: 1, attempts: 5, keys: 1 },
    async run({ cluster }) {
      let charges = 0;
      const keys: string[] = [];
      const flow = defineWorkflow({
        async run(run) {
          await run.step("charge", () => charges++);
          await run.step("ship", ({ idempotencyKey }) => keys.push(idempotencyKey) <= 4 && fail(), {
            backoffMs: 1,
          });
        },
      });
      const objects = await cluster.objects({ flow });
      await objects.get("flow", "1").start();
      const code = await codeOf(runsOf(objects).result("flow", "1"));
      await objects.get("flow", "1").retry();
      await runsOf(objects).result("flow", "1");
      return { code, charges, attempts: keys.length, keys: new Set(keys).size };
    },
  },
  "a cancelled run aborts its job, and then cleans up": {
    promised: ["WORKFLOW_CANCELLED", "aborted", "cleanup"],
    async run({ cluster, tasks }) {
      const events: string[] = [];
      const started = Promise.withResolvers<void>();
      const flow = defineWorkflow({
        async run(run) {
          try {
            await run.task("job", null);
          } finally {
            await run.step("undo", () => events.push("cleanup"), { cleanup: true });
          }
        },
      });
      const objects = await cluster.objects({ flow });
      await using _connection = await connectTasks(objects, tasks);
      await tasks.work("job", async ({ signal }) => {
        started.resolve();
        events.push(await sleep(15_000, "finished", { signal }).catch(() => "aborted"));
      });
      await objects.get("flow", "1").start();
      await started.promise;
      await objects.get("flow", "1").cancel();
      return [await codeOf(runsOf(objects).result("flow", "1")), ...events];
    },
  },
};
