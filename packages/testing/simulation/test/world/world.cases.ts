import { getEventListeners } from "node:events";
import { createRequire } from "node:module";
import { runInThisContext } from "node:vm";
import test from "ava";
import { World } from "../../src/index.ts";
import { startRegister } from "../support/primary.ts";

const world = (options: Partial<ConstructorParameters<typeof World>[0]> = {}) =>
  new World({ seed: 1, nodes: 3, start: startRegister, ...options } as ConstructorParameters<
    typeof World<Awaited<ReturnType<typeof startRegister>>>
  >[0]);

test("a cluster runs in virtual time, and equal seeds give equal runs", async (t) => {
  const runs = await Promise.all(
    [1, 1, 2].map(async (seed) => {
      const w = world({ seed, network: { loss: 0.2, duplicate: 0.1, reorder: 0.2 } });
      await w.run(10);
      for (let i = 1; i <= 20; i++) {
        let done = false;
        w.on("n1", (node) => void node.write(i).then(() => (done = true)));
        t.true(await w.until(() => done, 60_000));
      }
      for (const id of w.ids) t.is(w.node(id)!.stored.value, 20);
      return w.digest;
    }),
  );
  t.is(runs[0], runs[1]);
  t.not(runs[0], runs[2]);
});

test("ambient time and randomness throw inside a world and work outside", async (t) => {
  const uses: Record<string, () => unknown> = {
    "Date.now": () => Date.now(),
    "new Date()": () => new Date(),
    ...Object.fromEntries(
      Object.getOwnPropertyNames(globalThis.Temporal?.Now ?? {})
        .filter((name) => name !== "timeZoneId")
        .map((name) => [`Temporal.Now.${name}`, () => Temporal.Now[name]()]),
    ),
    "performance.now": () => performance.now(),
    setTimeout: () => setTimeout(() => {}, 1),
    setInterval: () => setInterval(() => {}, 1),
    setImmediate: () => setImmediate(() => {}),
    "Math.random": () => Math.random(),
    "crypto.randomUUID": () => crypto.randomUUID(),
    "crypto.getRandomValues": () => crypto.getRandomValues(new Uint8Array(1)),
    "AbortSignal.timeout": () => AbortSignal.timeout(1),
    "process.hrtime": () => process.hrtime(),
  };
  const thrown: string[] = [];
  const w = new World({
    seed: 1,
    nodes: 1,
    start: async () => {
      await null;
      for (const [name, use] of Object.entries(uses)) {
        try {
          use();
        } catch (error) {
          if ((error as { code: string }).code === "AMBIENT_USE") thrown.push(name);
        }
      }
      t.is(new Date(5).getTime(), 5);
      t.true(new Date(5) instanceof Date);
      return {};
    },
  });
  await w.run(1);
  t.deepEqual(thrown, Object.keys(uses));
  t.true(Date.now() > 0 && new Date() > new Date(0) && performance.now() > 0 && Math.random() >= 0);
  await new Promise((resolve) => setTimeout(resolve, 0));
});

test("a stack in a world depends on neither the folder nor the runner, and is complete outside", async (t) => {
  const stacks = new Set<string>();
  const { stackTraceLimit, prepareStackTrace } = Error;
  for (const folder of ["/a/", "file:///a/longer/one/", "C:\\Programs (x86)\\"]) {
    const fail = runInThisContext("(function job() { return (() => new Error('late\\n at a/b'))(); })", {
      filename: `${folder}job.js`,
    }) as () => Error;
    let unread: Error | undefined;
    const start = async () => {
      await null;
      stacks.add(fail().stack!);
      unread = fail();
    };
    await world({ start }).run(1);
    t.true(unread!.stack!.includes(folder));
    t.deepEqual([Error.stackTraceLimit, Error.prepareStackTrace], [stackTraceLimit, prepareStackTrace]);
  }
  t.is(stacks.size, 1);
  t.regex(
    [...stacks][0]!,
    /^Error: late\n at a\/b\n {4}at job\.js:1:\d+\n {4}at job \(job\.js:1:\d+\)[^/]*$/,
  );
});

test("croner gets its constant date outside node_modules too", async (t) => {
  const read = runInThisContext("() => new Date()", { filename: "/vendor/croner/index.js" }) as () => Date;
  await world({ start: () => void t.is(read().getTime(), 0) }).run(1);
});

test("every microtask of an event runs before the next event", async (t) => {
  const order: string[] = [];
  const w = new World({
    seed: 1,
    nodes: 1,
    start: (host) => {
      for (let i = 0; i < 3; i++)
        host.clock.wake(host.clock.now() + i, async () => {
          order.push(`event ${i}`);
          for (let hop = 0; hop < 50; hop++) await null;
          order.push(`end ${i}`);
        });
      return {};
    },
  });
  await w.run(10);
  t.deepEqual(order, ["event 0", "end 0", "event 1", "end 1", "event 2", "end 2"]);
});

test("AVA can load its library for comparisons inside a world", async (t) => {
  const require = createRequire(import.meta.resolve("ava"));
  let isEqual = false;
  const start = () => {
    for (const file of Object.keys(require.cache))
      if (/lodash|concordance/.test(file)) delete require.cache[file];
    isEqual = require("concordance").compare([1], [1]).pass;
    return {};
  };
  await new World({ seed: 1, nodes: 1, start }).run(1);
  t.true(isEqual);
});

test("a disposed world leaves no listener on a combined signal, which Node.js would keep forever", async (t) => {
  const { any } = AbortSignal;
  const signals: AbortSignal[] = [];
  const w = world({
    start(host) {
      signals.push(AbortSignal.any([host.failed]));
      signals.at(-1)!.addEventListener("abort", () => t.fail());
    },
  });
  const counts = () => signals.map((signal) => getEventListeners(signal, "abort").length);
  await w.run(10);
  w.crash("n1");
  t.is(AbortSignal.any, any);
  t.deepEqual(counts(), [1, 1, 1]);
  w[Symbol.dispose]();
  t.deepEqual(counts(), [0, 0, 0]);
});
