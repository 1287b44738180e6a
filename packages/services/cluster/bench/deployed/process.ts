// One process of the suite `deployed`. Its environment decides whether it is a node or a client, as in a user's program.
import { equal, ok } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
// This process loads built packages, and the benchmarks' tool is not built.
import { rate } from "@coterie/bench/load";
import { serve } from "@coterie/bench/orders";
import { puts, type Work } from "./puts.ts";

export type Kind = "put" | "job" | "lock" | "object" | "workflow";

export type Order =
  | { readonly do: "open"; readonly kind: Kind }
  | { readonly do: "serve clients"; readonly port: number }
  | { readonly do: "leader" }
  | { readonly do: "rate" | "longest call"; readonly callers: number; readonly durationMs: number };

/** The packages come from the checkout that is measured. */
const { resolve } = createRequire(join(process.argv[2]!, "package.json"));
const load = (name: string) => import(pathToFileURL(resolve(name)).href);
const { openCluster }: typeof import("@coterie/cluster") = await load("@coterie/cluster");
const cluster = await openCluster({ log() {} });
const text = "x".repeat(100);
let calls = 0;

const openers: Readonly<Record<Kind, () => Promise<Work>>> = {
  async put() {
    const store = await cluster.store();
    return puts(
      (key, value) => store.put(key, value),
      async (key) => (await store.get(key))?.value,
    );
  },
  async job() {
    const tasks = await cluster.tasks();
    await tasks.work("job", ({ input }) => (input as { call: number }).call + 1, { concurrency: 64 });
    return {
      async call() {
        const call = calls++;
        equal(await tasks.run("job", { call, text }), call + 1);
      },
    };
  },
  async lock() {
    const coordination = await cluster.coordination();
    return {
      async call() {
        const call = calls++;
        equal(await coordination.withLock(`lock-${call % 100}`, () => call), call);
      },
    };
  },
  async object() {
    const { defineObject }: typeof import("@coterie/objects") = await load("@coterie/objects");
    const counter = defineObject({
      initial: { count: 0 },
      methods: { add: (object) => ++object.state.count },
    });
    const objects = await cluster.objects({ counter });
    const counters = Array.from({ length: 333 }, (_, i) => ({
      name: `${process.pid}-${i}`,
      begun: 0,
      ended: 0,
    }));
    return {
      async call() {
        const one = counters[calls++ % counters.length]!;
        const before = one.ended;
        one.begun++;
        const count = await objects.get("counter", one.name).add();
        ok(before < count && count <= one.begun, "a call was lost or ran twice");
        one.ended++;
      },
    };
  },
  async workflow() {
    const { defineWorkflow, resultOf }: typeof import("@coterie/objects/workflows") = await load(
      "@coterie/objects/workflows",
    );
    const threeSteps = defineWorkflow({
      async run(run, input: number) {
        const first = await run.step("first", () => input + 1);
        const second = await run.step("second", () => first + 1);
        return run.step("third", () => second + 1);
      },
    });
    const objects = await cluster.objects({ threeSteps });
    return {
      async call() {
        const call = calls++;
        const name = `${process.pid}-${call}`;
        await objects.get("threeSteps", name).start(call);
        equal(await resultOf(objects, "threeSteps", name), call + 3);
      },
    };
  },
};

let work: Work;

async function measure(callers: number, durationMs: number, call: Work["call"]): Promise<number> {
  const perSecond = await rate(callers, durationMs, call);
  await work.verify?.();
  return perSecond;
}

async function longestCall(callers: number, durationMs: number): Promise<number> {
  let longestMs = 0;
  await measure(callers, durationMs, async () => {
    const began = performance.now();
    await work.call();
    longestMs = Math.max(longestMs, performance.now() - began);
  });
  return longestMs;
}

serve<Order>(async (order) => {
  switch (order.do) {
    case "open":
      work = await openers[order.kind]();
      return null;
    case "serve clients": {
      const server = createServer().on("upgrade", (...request) => cluster.upgrade(...request));
      await once(server.listen(order.port, "127.0.0.1"), "listening");
      return null;
    }
    case "leader":
      return cluster.status().groups.store?.leader ?? null;
    case "rate":
      return measure(order.callers, order.durationMs, work.call);
    case "longest call":
      return longestCall(order.callers, order.durationMs);
  }
});
process.send!(null);
