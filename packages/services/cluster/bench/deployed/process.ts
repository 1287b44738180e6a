// One process of the suite `deployed`. Its environment decides whether it is a node or a client, as in a user's program.
import { equal, ok } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
// This process loads built packages, and the benchmarks' tool is not built.
import { type Load, type Turn, turn } from "@coterie/bench/load";
import { serve } from "@coterie/bench/orders";
import { puts, type Work } from "./puts.ts";

export type Kind = "put" | "job" | "lock" | "object" | "workflow";

export type Order =
  | { readonly do: "open"; readonly kind: Kind }
  | { readonly do: "serve clients"; readonly port: number }
  | { readonly do: "leader" | "is history full" | "leave" }
  | { readonly do: "fill" | "catch up"; readonly keys: number }
  | { readonly do: "turn"; readonly load: Load }
  | { readonly do: "longest call"; readonly callers: number; readonly durationMs: number };

/** The packages come from the checkout that is measured. */
const { resolve } = createRequire(join(process.argv[2]!, "package.json"));
const load = (name: string) => import(pathToFileURL(resolve(name)).href);
const { openCluster }: typeof import("@coterie/cluster") = await load("@coterie/cluster");
const cluster = await openCluster({ log() {} });
const text = "x".repeat(100);
let calls = 0;

let opened: Awaited<ReturnType<typeof openObjects>> | undefined;

async function openObjects() {
  const { defineObject }: typeof import("@coterie/objects") = await load("@coterie/objects");
  const { defineWorkflow, runsOf }: typeof import("@coterie/objects/workflows") = await load(
    "@coterie/objects/workflows",
  );
  const counter = defineObject({ initial: { count: 0 }, methods: { add: (object) => ++object.state.count } });
  const threeSteps = defineWorkflow({
    async run(run, input: number) {
      const first = await run.step("first", () => input + 1);
      const second = await run.step("second", () => first + 1);
      return run.step("third", () => second + 1);
    },
  });
  return { objects: await cluster.objects({ counter, threeSteps }), runsOf };
}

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
    opened ??= await openObjects();
    const { objects } = opened;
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
    opened ??= await openObjects();
    const { objects, runsOf } = opened;
    return {
      async call() {
        const call = calls++;
        const name = `${process.pid}-${call}`;
        await objects.get("threeSteps", name).start(call);
        equal(await runsOf(objects).result("threeSteps", name), call + 3);
      },
    };
  },
};

/** Each kind is opened once, so that a later part does not add a second worker. */
const works: Partial<Record<Kind, Work>> = {};
let work: Work;

async function measure(load: Load, call: Work["call"]): Promise<Turn> {
  const made = await turn(load, call);
  await work.verify?.();
  return made;
}

const patient = { timeoutMs: 300_000 };
/** Keys arrive in no order. */
const keyOf = (i: number): string => `keys/${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0")}`;
const valueFor = (i: number): string => `${i}`.padEnd(1_000, "x");

async function fill(keys: number): Promise<null> {
  const store = await cluster.store();
  const caller = async (): Promise<void> => {
    for (let i = calls++; i < keys; i = calls++) await store.put(keyOf(i), valueFor(i), patient);
  };
  await Promise.all(Array.from({ length: 256 }, caller));
  return null;
}

/** A full history discards a revision for each new one. */
async function isHistoryFull(): Promise<boolean> {
  const store = await cluster.store();
  const before = cluster.metrics().store_compacted_revision!;
  await store.put("probe", text);
  return cluster.metrics().store_compacted_revision! > before;
}

async function catchUp(keys: number): Promise<null> {
  const store = await cluster.store(patient);
  await store.put("started", "yes", patient);
  while ((cluster.metrics().store_keys ?? 0) <= keys) await sleep(20);
  for (const i of [0, keys - 1]) equal((await store.get(keyOf(i)))?.value, valueFor(i));
  return null;
}

async function longestCall(callers: number, durationMs: number): Promise<number> {
  let longestMs = 0;
  await measure({ callers, durationMs }, async () => {
    const began = performance.now();
    await work.call();
    longestMs = Math.max(longestMs, performance.now() - began);
  });
  return longestMs;
}

serve<Order>(async (order) => {
  switch (order.do) {
    case "open":
      work = works[order.kind] ?? (await openers[order.kind]());
      works[order.kind] = work;
      return null;
    case "serve clients": {
      const server = createServer().on("upgrade", (...request) => cluster.upgrade(...request));
      await once(server.listen(order.port, "127.0.0.1"), "listening");
      return null;
    }
    case "leader":
      return cluster.status().groups.store?.leader ?? null;
    case "is history full":
      return isHistoryFull();
    case "fill":
      return fill(order.keys);
    case "catch up":
      return catchUp(order.keys);
    case "leave":
      return cluster.leave().then(() => null);
    case "turn":
      return measure(order.load, work.call);
    case "longest call":
      return longestCall(order.callers, order.durationMs);
  }
});
process.send!(null);
