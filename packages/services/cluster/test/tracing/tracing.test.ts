// The spans of the real OpenTelemetry SDK, which is registered after the cluster has opened.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@coterie/test-support";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import test from "ava";
import {
  connectTasks,
  defineObject,
  defineTask,
  defineWorkflow,
  openCluster,
  runsOf,
} from "../../src/index.ts";
import { simulateCluster } from "../../src/testing/index.ts";

const exporter = new InMemorySpanExporter();
/** The names of the SDK's hooks that throw. */
const broken = new Set();
const breaking = (hook) => () => {
  if (broken.has(hook)) throw new Error(`${hook} is broken`);
};
const provider = new NodeTracerProvider({
  spanProcessors: [
    { onStart: breaking("onStart"), onEnd: breaking("onEnd"), forceFlush() {}, shutdown() {} },
    new SimpleSpanProcessor(exporter),
  ],
});
const tracer = provider.getTracer("test");
const own = (name) => tracer.startSpan(name).end();

/** Calls `act` within a new trace, and returns its id. */
const request = (act) =>
  tracer.startActiveSpan("request", async (span) => {
    await act();
    span.end();
    return span.spanContext().traceId;
  });

const spansOf = (traceId) => exporter.getFinishedSpans().filter((s) => s.spanContext().traceId === traceId);
const named = (traceId, name) => spansOf(traceId).filter((span) => span.name === name);

/** Each span with its ancestors, sorted. A failed span ends with `!`. */
function pathsOf(traceId) {
  const byId = new Map(spansOf(traceId).map((span) => [span.spanContext().spanId, span]));
  const pathOf = (span) => {
    const parent = span.parentSpanContext?.spanId;
    const name = span.name + (span.status.code === SpanStatusCode.ERROR ? "!" : "");
    return parent === undefined ? name : `${byId.has(parent) ? pathOf(byId.get(parent)) : "?"} > ${name}`;
  };
  return [...byId.values()].map(pathOf).sort();
}

async function hasPaths(t, traceId, expected) {
  for (let i = 0; i < 2_000 && spansOf(traceId).length < expected.length; i++) await sleep(5);
  t.deepEqual(pathsOf(traceId), expected.toSorted());
}

const seenByFunction = [];
const child = defineWorkflow({ run: (run) => run.step("inner", () => 1) });
const types = {
  child,
  order: defineWorkflow({
    async run(run) {
      seenByFunction.push(trace.getActiveSpan());
      const charge = ({ attempt, postpone }) => {
        if (attempt === 1) throw new RangeError("declined");
        if (attempt === 2) postpone(0);
        own("bank");
      };
      await run.step("charge", charge, { backoffMs: 1 });
      await run.sleep("pause", 1);
      await run.waitForEvent("go");
      await run.child("part", child);
      await run.task("pack", null);
      seenByFunction.push(trace.getActiveSpan());
    },
  }),
  failing: defineWorkflow({
    run: (run) => run.step("hang", () => new Promise(() => {}), { holdMsMax: 20, attemptsMax: 1 }),
    onFailure: () => own("page"),
  }),
  endless: defineWorkflow({
    async run(run, round) {
      await run.step(`round ${round}`, () => {});
      if (round === 1) await run.continueAsNew(2);
    },
  }),
  room: defineObject({
    initial: 0,
    methods: {
      async enter(object) {
        own("greet");
        await object.call("room", "hall", "count");
      },
      count: (object) => ++object.state,
      refuse() {
        throw new RangeError("closed");
      },
    },
  }),
};

const node = await openCluster({ inMemory: true, log: () => {} });
const server = createServer((request, response) => node.handle(request, response));
server.on("upgrade", (...upgrade) => node.upgrade(...upgrade));
await once(server.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${server.address().port}`;
const { token } = await node.tokens.create({ scopes: ["all"] });
const authorization = `Bearer ${token}`;
const client = await openCluster({ url, token });
const [nodeTasks, tasks, queues] = [await node.tasks(), await client.tasks(), await node.queues()];
const nodeObjects = await node.objects(types, { idleMs: 20 });
const objects = await client.objects(types, { runs: false });
await connectTasks(nodeObjects, nodeTasks);
await tasks.work("pack", () => {});
const warnings = [];
process.removeAllListeners("warning").on("warning", ({ message }) => warnings.push(message));
test.after.always(async () => {
  await client.close();
  await node.close();
  server.close();
});

async function bodyOf(id) {
  const { idempotencyKey: _, ...body } = (await queues.history.get(id)).body;
  return body;
}
const remoteId = "0af7651916cd43dd8448eb211c80319c";
const traceparent = `00-${remoteId}-b7ad6b7169203331-01`;
const post = async (path, headers) =>
  (
    await fetch(`${url}/coterie/v1${path}`, {
      method: "POST",
      headers: { authorization, ...headers },
      body: "1",
    })
  ).json();

// Each test also works alone, or after the first has failed. OpenTelemetry ignores a second registration.
test.beforeEach((t) => {
  if (!t.title.includes("without an SDK")) provider.register();
});

test.serial("without an SDK, only the header traceparent is stored [slow]", async (t) => {
  t.deepEqual(await bodyOf(await tasks.add("idle", 1)), { input: 1, raw: true });
  t.deepEqual(await bodyOf((await tasks.addFlow({ name: "idle", input: 1 })).id), { input: 1, raw: true });
  const job = await post("/jobs/idle", { traceparent, tracestate: "a=1" });
  t.is(job.traceId, remoteId);
  t.deepEqual(await bodyOf(job.id), { input: 1, raw: true, trace: { traceparent, tracestate: "a=1" } });
  const malformed = await post("/jobs/idle", { traceparent: "00-1-2-01", baggage: "a=1" });
  t.deepEqual(await bodyOf(malformed.id), { input: 1, raw: true });

  await post("/workflows/child/with-header", { traceparent });
  t.is((await objects.get("child", "with-header").inspect()).traceId, remoteId);
  await objects.get("child", "plain").start();
  await Promise.all(["plain", "with-header"].map((id) => runsOf(objects).result("child", id)));
  const { value } = await (await node.store()).get("$objects/data/child/plain\0");
  t.regex(value, /completed/);
  t.notRegex(value, /trace/);
});

test.serial("a trace follows a job through its attempts, and into onFailure", async (t) => {
  await tasks.configure("mail", { attemptsMax: 2, backoffMs: 0 });
  const handler = ({ attempt, postpone }) => {
    if (attempt === 1) postpone(0);
    own("smtp");
    throw Object.assign(new RangeError("refused"), { code: "SMTP" });
  };
  await using _ = await tasks.work(defineTask("mail", { onFailure: () => own("page") }), handler, {
    onError() {},
  });
  let id = 0;
  const traceId = await request(async () => (id = await tasks.add("mail", null)));
  const sent = "request > send mail";
  await hasPaths(t, traceId, [
    "request",
    sent,
    `${sent} > process mail`,
    ...Array(2).fill(`${sent} > process mail!`),
    ...Array(2).fill(`${sent} > process mail! > smtp`),
    `${sent} > process mail.failures`,
    `${sent} > process mail.failures > page`,
  ]);
  const [[send], [postponed, failed]] = [named(traceId, "send mail"), named(traceId, "process mail")];
  const shared = { "messaging.system": "coterie", "messaging.message.id": String(id) };
  t.like(send, { kind: SpanKind.PRODUCER, attributes: { ...shared, "messaging.operation.type": "send" } });
  t.like(postponed.attributes, { "coterie.outcome": "postponed", "coterie.attempt": 1 });
  t.like(failed, {
    kind: SpanKind.CONSUMER,
    attributes: { ...shared, "messaging.destination.name": "mail", "error.type": "SMTP" },
    links: [{ context: { spanId: send.spanContext().spanId } }],
    events: [{ name: "exception", attributes: { "exception.type": "RangeError" } }],
  });
  t.regex(failed.events[0].attributes["exception.stacktrace"], /tracing\.test\.ts/);
  t.is((await tasks.get(id)).traceId, traceId);
});

test.serial("run, flows and failed calls have spans, and a repeated id keeps its first trace", async (t) => {
  await using _ = await nodeTasks.work("join", () => {});
  const flow = { name: "join", children: [{ name: "pack" }] };
  let first = null;
  const traceId = await request(async () => {
    await tasks.run("pack", null);
    await tasks.runFlow(flow);
    first = await tasks.addFlow({ ...flow, id: "once" });
    await t.throwsAsync(tasks.run("pack", () => {}));
  });
  await hasPaths(t, traceId, [
    ...["request", "request > send pack", "request > send pack > process pack", "request > send pack!"],
    ...[1, 2].flatMap(() => ["", " > process pack", " > process join"].map((end) => `request > send${end}`)),
  ]);
  t.is(named(traceId, "send")[0].attributes["messaging.batch.message_count"], 2);
  await request(async () => t.deepEqual(await tasks.addFlow({ ...flow, id: "once" }), first));
  t.is((await tasks.get(first.id)).traceId, traceId);
});

test.serial("an attempt that never ends has a span", async (t) => {
  await tasks.configure("stuck", { attemptsMax: 1, holdMsMax: 50 });
  const worker = await nodeTasks.work("stuck", () => new Promise(() => {}), { onError() {} });
  const traceId = await request(() => tasks.add("stuck", null));
  await hasPaths(t, traceId, ["request", "request > send stuck", "request > send stuck > process stuck!"]);
  await worker.close({ timeoutMs: 0 });
});

test.serial("a schedule begins its own trace", async (t) => {
  const { promise, resolve } = Promise.withResolvers();
  await using _ = await tasks.work("tick", () => resolve(trace.getActiveSpan().spanContext().traceId));
  let schedule = null;
  await request(() => (schedule = nodeTasks.every("tick", "* * * * * *", null)));
  const traceId = await promise;
  await hasPaths(t, traceId, ["send tick", "send tick > process tick"]);
  schedule[Symbol.dispose]();
});

test.serial("a handler in a thread with its own SDK sees the attempt's span", async (t) => {
  await using _ = await tasks.work(
    "thread",
    new URL("../programs/tracing-thread-handler.ts", import.meta.url),
  );
  let active = null;
  const traceId = await request(async () => (active = await tasks.run("thread", null)));
  await until(() => named(traceId, "process thread").length > 0);
  t.is(active, named(traceId, "process thread")[0].spanContext().spanId);
});

test.serial("baggage reaches the handler, without the entries beyond its limit", async (t) => {
  await using _ = await tasks.work("bag", () =>
    propagation
      .getActiveBaggage()
      .getAllEntries()
      .map(([name]) => name),
  );
  const baggage = propagation.createBaggage({
    tenant: { value: "acme" },
    fits: { value: "x".repeat(1_024 - "tenant=acme,fits=".length) },
    more: { value: "1" },
  });
  const names = await context.with(propagation.setBaggage(context.active(), baggage), () =>
    tasks.run("bag", 1),
  );
  t.deepEqual(names, ["tenant", "fits"]);
});

test.serial("a job with a malformed context runs in a trace of its own", async (t) => {
  await using _ = await tasks.work("odd", () => trace.getActiveSpan().spanContext().traceId);
  const queue = await queues.open("odd");
  for (const stored of [null, 7, "text", [1], { traceparent: 1 }, { traceparent: "00-1", baggage: "%=%" }]) {
    const id = await queue.put({ input: 1, trace: stored }, { keep: true });
    await hasPaths(t, await tasks.result(id), ["process odd"]);
    t.false("traceId" in (await tasks.get(id)));
  }
});

test.serial("a run has one span for each attempt, wait, child and task, also after a replay", async (t) => {
  const run = objects.get("order", "o1");
  const traceId = await request(() => run.start());
  await until(async () => (await run.inspect()).waitingFor[0]?.name === "go");
  await until(() => nodeObjects.metrics().objects_awake === 0);
  seenByFunction.length = 0;
  await run.send("go");
  const waiting = await request(() => runsOf(objects).result("order", "o1"));
  const start = "request > start order";
  const below = [
    ...["step charge!", "step charge", "step charge", "step charge > bank", "sleep pause", "wait go"],
    ...["start child", "start child > step inner", "start child > run child"],
    ...["send pack", "send pack > process pack", "run order"],
  ];
  await hasPaths(t, traceId, ["request", start, ...below.map((path) => `${start} > ${path}`)]);
  t.deepEqual(pathsOf(waiting), ["request"]);
  t.true(seenByFunction.length >= 2 && seenByFunction.every((span) => span === undefined));
  t.like(named(traceId, "run order")[0].attributes, {
    "coterie.run.id": "o1",
    "coterie.outcome": "completed",
  });
  t.is((await run.inspect()).traceId, traceId);
  const internal = exporter.getFinishedSpans().filter(({ name }) => /workflow-results|\/_/.test(name));
  t.deepEqual(internal, []);
});

test.serial("a failed run has failed spans, even if its step never ends", async (t) => {
  await objects.get("failing", "f1").start();
  const { traceId } = await objects.get("failing", "f1").inspect();
  const below = ["step hang!", "run failing!", "step onFailure", "step onFailure > page"];
  await hasPaths(t, traceId, ["start failing", ...below.map((path) => `start failing > ${path}`)]);
  t.is(named(traceId, "step hang")[0].attributes["error.type"], "COTERIE_TIMEOUT");
});

test.serial("a run that continues as a new one gets a new trace, with a link", async (t) => {
  const first = await request(() => objects.get("endless", "e1").start(1));
  await runsOf(objects).result("endless", "e1");
  const { traceId } = await objects.get("endless", "e1").inspect();
  await hasPaths(t, traceId, [
    "start endless",
    "start endless > step round 2",
    "start endless > run endless",
  ]);
  t.is(named(traceId, "start endless")[0].links[0].context.traceId, first);
  t.is(named(first, "run endless")[0].attributes["coterie.outcome"], "continued");
});

test.serial("a trace follows calls to objects, and a call outside a trace has no span", async (t) => {
  const room = objects.get("room", "a");
  const traceId = await request(async () => {
    await room.enter();
    await t.throwsAsync(room.refuse());
  });
  const entered = "request > room/enter > room/enter";
  await hasPaths(t, traceId, [
    ...["request", "request > room/enter", entered, `${entered} > greet`],
    ...[`${entered} > room/count`, `${entered} > room/count > room/count`],
    ...["request > room/refuse!", "request > room/refuse! > room/refuse!"],
  ]);
  t.like(named(traceId, "room/refuse"), [
    { kind: SpanKind.SERVER, attributes: { "rpc.method": "room/refuse", "error.type": "RangeError" } },
    { kind: SpanKind.CLIENT, attributes: { "coterie.object.name": "a" } },
  ]);
  exporter.reset();
  await room.count();
  t.deepEqual(exporter.getFinishedSpans(), []);
});

test.serial("an HTTP route continues the server's span, also through a client", async (t) => {
  await using front = createServer((incoming, response) =>
    tracer.startActiveSpan("POST", (span) => {
      response.on("finish", () => span.end());
      client.handle(incoming, response);
    }),
  );
  await once(front.listen(0, "127.0.0.1"), "listening");
  const answer = await fetch(`http://127.0.0.1:${front.address().port}/coterie/v1/jobs/pack`, {
    method: "POST",
    headers: { authorization, traceparent },
    body: "1",
  });
  const { traceId } = await answer.json();
  await hasPaths(t, traceId, ["POST", "POST > send pack", "POST > send pack > process pack"]);
  await post("/jobs/pack", { traceparent });
  await hasPaths(t, remoteId, ["? > send pack", "? > send pack > process pack"]);
});

test.serial("an SDK that throws fails no job, step or call, and gives one warning", async (t) => {
  let runs = 0;
  await using _ = await tasks.work("safe", () => ++runs);
  const { context: manager, propagation: propagator } = globalThis[Symbol.for("opentelemetry.js.api.1")];
  const faults = {
    onStart() {},
    onEnd() {},
    inject: () => Object.assign(propagator, { inject: breaking("inject") }),
    extract: () => Object.assign(propagator, { extract: breaking("extract") }),
    before: () => Object.assign(manager, { with: breaking("before") }),
    after: () => Object.assign(manager, { with: (_, act) => breaking("after")(act()) }),
  };
  const parent = trace.setSpan(context.active(), tracer.startSpan("request"));
  for (const [i, [name, install]] of Object.entries(faults).entries()) {
    await context.with(parent, async () => {
      broken.add(name);
      install();
      t.is(await tasks.run("safe", null), i + 1);
      await objects.get("child", name).start();
      t.is(await runsOf(objects).result("child", name), 1);
      t.is(await objects.get("room", name).count(), 1);
    });
    broken.clear();
    for (const member of ["inject", "extract"]) delete propagator[member];
    delete manager.with;
  }
  t.is(warnings.filter((text) => /OpenTelemetry SDK has thrown/.test(text)).length, 1);
});

test.serial("a simulation stores no context, and makes no spans [slow]", async (t) => {
  exporter.reset();
  const records = [];
  const scenario = async (simulation) => {
    const app = await simulation.start(async (cluster) => {
      const tasks = await cluster.tasks();
      await tasks.work("job", () => {});
      return tasks;
    });
    const id = await app.call((tasks) => tasks.add("job", null, { id: "one" }));
    records.push(await app.call((tasks) => tasks.get(id)));
  };
  await simulateCluster(scenario, { runs: 1 });
  t.true(records.length > 0 && records.every((record) => record.name === "job" && !("traceId" in record)));
  t.deepEqual(exporter.getFinishedSpans(), []);
  await hasPaths(t, await request(() => tasks.add("idle", 1)), ["request", "request > send idle"]);
});
