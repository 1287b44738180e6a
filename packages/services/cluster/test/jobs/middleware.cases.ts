import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { createServer } from "node:http";
import { setImmediate as turn } from "node:timers/promises";
import { reserveShare } from "@coterie/node-kit";
import { defineObject } from "@coterie/objects";
import { connectTasks, defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { defineTask, leastLoaded } from "@coterie/tasks";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { connect } from "../../src/client/index.ts";
import { openCluster } from "../../src/index.ts";
import { simulateCluster, testCluster } from "../../src/testing/index.ts";

async function kept(t, opening) {
  const cluster = await opening;
  t.teardown(() => cluster.close());
  return cluster;
}

const open = (t, options) => kept(t, openCluster({ log() {}, ...options }));

const roles = {
  "a node": (t, options) => open(t, { inMemory: true, ...options }),
  "a node that assigns jobs": (t, options) =>
    open(t, { inMemory: true, tasks: { assign: () => leastLoaded() }, ...options }),
  "a node in a thread": (t, options) => open(t, { inMemory: true, thread: true, ...options }),
  "a test cluster": (t, options) => kept(t, testCluster({ onWarning() {}, ...options })),
  async "a folder's second handle"(t, options) {
    const directory = temporaryFolder(t);
    await open(t, { directory, ...options });
    return open(t, { directory, ...options });
  },
  async "a client"(t, options) {
    const node = await open(t, { inMemory: true });
    const server = createServer().on("upgrade", node.upgrade).listen(0, "127.0.0.1");
    t.teardown(() => server.close());
    await once(server, "listening");
    const { token } = await node.tokens.create({ scopes: ["all"] });
    return kept(t, connect({ url: `http://127.0.0.1:${server.address().port}`, token, ...options }));
  },
};

for (const [role, start] of Object.entries(roles))
  test.serial(
    `on ${role}, middleware runs once around each handler, and around nothing else [slow]`,
    async (t) => {
      const expected = [
        "alarm room ",
        "background room ",
        "job mail acme",
        "job refused acme",
        "job-failure refused acme",
        "lead boss ",
        "message news acme",
        "method room acme",
        "run-failure order acme",
        "step order acme",
        "step order acme",
      ];
      const [context, calls, contexts, all] = [new AsyncLocalStorage(), [], [], Promise.withResolvers()];
      const note = () => void (contexts.push(context.getStore()) === expected.length && all.resolve());
      const middleware = ({ kind, name, input = "", error }, next) => {
        if (error) return next();
        calls.push(`${kind} ${name} ${input}`);
        return context.run(calls.at(-1), next);
      };
      const fail = () => {
        note();
        throw new Error("Refused");
      };
      const cluster = await start(t, { middleware: [middleware] });
      const { tasks, queues, coordination } = await cluster.services(["tasks", "queues", "coordination"]);
      const enter = (object) => {
        note();
        object.setAlarm({ afterMs: 0 });
        object.background(note);
      };
      const room = defineObject({ initial: 0, methods: { enter }, onAlarm: note });
      const order = defineWorkflow({
        async run(run, input) {
          await run.task("mail", input);
          try {
            await run.step("charge", fail, { attemptsMax: 1 });
          } finally {
            await run.step("undo", note, { cleanup: true });
          }
        },
        onFailure: note,
      });
      const objects = await cluster.objects({ room, order });
      await connectTasks(objects, tasks);
      await tasks.work("mail", note);
      await tasks.configure("refused", { attemptsMax: 1 });
      await tasks.work(defineTask("refused", { onFailure: note }), fail, { onError() {} });
      await tasks.add("refused", "acme");
      const news = await queues.open("news");
      news.notify(note);
      await news.put("acme");
      await coordination.lead("boss", note);
      await coordination.withLock("lock", () => {});
      await objects.get("room", "a").enter("acme");
      await objects.get("order", "a").start("acme");
      await cluster.advance?.(5_000);
      await all.promise;
      t.deepEqual(calls.sort(), expected);
      t.deepEqual(contexts.sort(), expected);
    },
  );

/** Runs one job with a single attempt. */
async function jobWith(t, middleware, handler = () => "done") {
  const warnings = [];
  const cluster = await kept(t, testCluster({ middleware, onWarning: (text) => warnings.push(text) }));
  const tasks = await cluster.tasks();
  let runs = 0;
  await tasks.configure("job", { attemptsMax: 1 });
  const counted = async (task) => {
    await turn();
    runs++;
    return handler(task);
  };
  await tasks.work("job", counted, { onError() {} });
  const ended = tasks
    .run("job", null)
    .catch((error) => error.message)
    .then((outcome) => ({ outcome, runs }));
  await cluster.advance(5_000);
  return { ...(await ended), warning: warnings.filter((text) => text.startsWith("middleware")).join() };
}

const refuse = () => Promise.reject(new Error("Refused"));

for (const [what, middleware, outcome, runs, warning = /^$/, handler] of [
  ["throws before next", refuse, /Refused/, 0],
  ["throws after next", (_, next) => next().then(refuse), /Refused/, 1],
  ["throws while the handler runs", (_, next) => Promise.race([next(), refuse()]), /Refused/, 1],
  ["forgets next", () => {}, /middleware\[0] has ended without calling next/, 0],
  ["calls next too late", (_, next) => void setImmediate(next), /without calling next/, 0],
  ["neither awaits nor returns next", (_, next) => void next(), /^done$/, 1],
  ["calls next twice", (_, next) => next().then(next), /^done$/, 1, /next twice/],
  ["returns another value", (_, next) => next().then(() => 1), /^done$/, 1, /value of its own/],
  ["catches the handler's error", (_, next) => next().catch(() => {}), /Refused/, 1, undefined, refuse],
])
  test.serial(`middleware that ${what} loses no job`, async (t) => {
    const job = await jobWith(t, [middleware], handler);
    t.regex(job.outcome, outcome);
    t.is(job.runs, runs);
    t.regex(job.warning, warning);
  });

test.serial(
  "the first middleware is the outermost, is running work, and sees no error for postpone",
  async (t) => {
    const events = [];
    const named =
      (name) =>
      async ({ attempt }, next) => {
        events.push(`${name}${attempt}`);
        t.is(reserveShare(), 0.5);
        await next();
        events.push(`/${name}`);
      };
    const job = await jobWith(
      t,
      [named("a"), named("b")],
      ({ attempt, postpone }) => attempt > 1 || postpone(10),
    );
    t.true(job.outcome);
    t.is(events.join(" "), "a1 b1 /b /a a2 b2 /b /a");
  },
);

test.serial("middleware runs around a job in a thread [slow]", async (t) => {
  const seen = [];
  const cluster = await open(t, {
    inMemory: true,
    middleware: [async (_, next) => void seen.push(await next())],
  });
  const tasks = await cluster.tasks();
  await tasks.work("job", new URL("../programs/task-thread-handler.ts", import.meta.url));
  const output = await tasks.run("job", "postpone");
  t.deepEqual(seen, [undefined, output]);
});

test.serial("after a reload, only the new middleware runs, and not for replayed steps [slow]", async (t) => {
  const [directory, seen, waits] = [temporaryFolder(t), [], Promise.withResolvers()];
  let replays = 0;
  const load = async (edition) => {
    const middleware = [({ step }, next) => next().finally(() => seen.push(`${edition} ${step}`))];
    const order = defineWorkflow({
      async run(run) {
        replays++;
        await run.step("charge", () => {});
        waits.resolve();
        await run.waitForEvent("go");
        await run.step("ship", () => {});
      },
    });
    return (await open(t, { directory, middleware })).objects({ order });
  };
  await (await load("old")).get("order", "a").start();
  await waits.promise;
  const objects = await load("new");
  await objects.get("order", "a").send("go");
  await runsOf(objects).result("order", "a");
  t.true(replays > 1);
  t.deepEqual(seen, ["old charge", "new ship"]);
});

test.serial("middleware must be a list of functions", async (t) => {
  for (const start of [openCluster, connect, testCluster, (options) => simulateCluster(() => {}, options)])
    for (const middleware of [() => {}, [undefined], null])
      await t.throwsAsync(start({ middleware }), { name: "OptionError", message: /list of functions/ });
});

test.serial(
  "neither reloading nor the test kit overwrites a method of a handle or a service [slow]",
  async (t) => {
    /** Finds the instance behind a decorator: the receiver of its class's methods. */
    const [live, spied] = [new Set(), []];
    const use = async (cluster) => {
      const { tasks, queues, store, coordination } = await cluster.services([
        "tasks",
        "queues",
        "store",
        "coordination",
      ]);
      const queue = await queues.open("news");
      await Promise.all([
        tasks.add("job", 1),
        queue.put(1),
        store.put("a", "1"),
        coordination.withLock("a", () => {}),
      ]);
      return Object.entries({
        store: cluster,
        add: tasks,
        open: queues,
        put: queue,
        withLock: coordination,
      }).concat([["put", store]]);
    };
    for (const [name, service] of await use(await open(t, { inMemory: true }))) {
      let owner = service;
      while (!Object.hasOwn(owner, name)) owner = Object.getPrototypeOf(owner);
      const method = owner[name];
      spied.push(name);
      owner[name] = function (...args) {
        live.add(this);
        return method.apply(this, args);
      };
      t.teardown(() => Object.assign(owner, { [name]: method }));
    }
    await use(await open(t, { directory: temporaryFolder(t) }));
    await use(await kept(t, testCluster()));
    await simulateCluster((simulation) => simulation.start(use), { nodes: 1, runs: 0 });
    t.true(live.size >= 3 * spied.length);
    for (const service of live)
      t.deepEqual(
        Reflect.ownKeys(service).filter((name) => name in Object.getPrototypeOf(service)),
        [],
      );
  },
);

test.serial("middleware runs around the onChange of documents", async (t) => {
  const [context, seen] = [new AsyncLocalStorage(), Promise.withResolvers()];
  const cluster = await open(t, {
    inMemory: true,
    middleware: [(call, next) => context.run(call, next)],
    documents: { debounceMs: 0, onChange: () => seen.resolve(context.getStore()) },
  });
  await (await cluster.documents()).use("notes", (text) => void text.insert(0, "x"));
  t.deepEqual(await seen.promise, { kind: "document", name: "notes" });
});
