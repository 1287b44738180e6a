import type { Host } from "@coterie/host";
import test from "ava";
import { defineObject } from "../../src/index.ts";
import { defineWorkflow, type WorkflowRun } from "../../src/workflows/index.ts";
import { resultOf, runsById } from "../support/runs.ts";
import { cluster, sleep } from "../support/world.ts";

const names = Array.from({ length: 12 }, (_, i) => `${i}`);

/** A workflow with two steps, a slow method, a slow alarm and background work. Each notes where it begins. */
function application(takesMs: number) {
  const began: { what: string; node: string }[] = [];
  const aborted: string[] = [];
  const define = (host: Host, version = 1) => {
    const work = async (what: string, signal?: AbortSignal) => {
      began.push({ what, node: host.id });
      signal?.addEventListener("abort", () => aborted.push(what));
      await sleep(host, takesMs);
    };
    const run = async (run: WorkflowRun) => {
      for (const step of ["first", "second"])
        await run.step(step, ({ signal }) => work(`${step} ${run.id}`, signal), { holdMsMax: Infinity });
    };
    const box = defineObject({
      initial: { count: 0 },
      methods: {
        async slow(object) {
          await work(`method ${object.name}`);
          object.state.count++;
        },
        ring: (object) => object.setAlarm({ afterMs: 0 }),
        work: (object) => object.background((signal) => work(`work ${object.name}`, signal)),
        where: () => host.id,
      },
      onAlarm: (object) => work(`alarm ${object.name}`),
    });
    return { box, flow: defineWorkflow({ run, version, earlier: version > 1 ? { 1: run } : {} }) };
  };
  const nodesOf = (kind: string) => began.filter(({ what }) => what.startsWith(kind)).map(({ node }) => node);
  return { define, began, aborted, nodesOf };
}

async function startAll({ begin, world }: Awaited<ReturnType<typeof cluster>>, id: string) {
  const started = begin(id, (objects) =>
    Promise.all(
      names.flatMap((name) => [
        objects.call("flow", name, "start"),
        ...["slow", "ring", "work"].map((method) => objects.call("box", `${method} ${name}`, method)),
      ]),
    ),
  );
  await world.runFor(200);
  return started;
}

for (const version of [1, 2])
  test(`deployments: running work stays when a node with version ${version} joins, and its objects move afterwards`, async (t) => {
    const { define, began, aborted, nodesOf } = application(8_000);
    const nodes = await cluster((host) => define(host, host.id === "n2" ? version : 1), {
      nodes: 2,
      later: ["n2"],
    });
    const { world, open, ask, call, metric } = nodes;
    const started = await startAll(nodes, "n1");
    await open("n2");
    await world.runFor(200);
    t.true(metric("moving") >= 16);
    // A call from the new node reaches the run where it is.
    for (const name of names)
      t.like(await call("n2", "flow", name, "inspect"), { waitingFor: [{ attempts: 1 }] });
    await started();
    await ask("n2", (objects) => Promise.all(names.map((name) => resultOf(objects, "flow", name))));
    t.deepEqual(
      [began.length, aborted, metric("moving"), metric("steps_lost")],
      [5 * names.length, [], 0, 0],
    );
    t.deepEqual(new Set(nodesOf("first")), new Set(["n1"]));
    t.deepEqual(new Set(nodesOf("second")), new Set(version === 1 ? ["n1", "n2"] : ["n2"]));
    const homes = await ask("n1", (objects) =>
      Promise.all(names.map((name) => objects.call("box", `work ${name}`, "where"))),
    );
    t.true(homes.includes("n2"));
  });

test("deployments: a node that closes lets its work end, and starts no further step", async (t) => {
  const { define, began, aborted, nodesOf } = application(3_000);
  const nodes = await cluster((host) => define(host), { nodes: 2 });
  const { world, close, ask, metric } = nodes;
  const started = await startAll(nodes, "n1");
  const before = world.now;
  await close("n2");
  t.true(world.now - before < 3_100);
  await started();
  await ask("n1", (objects) => Promise.all(names.map((name) => resultOf(objects, "flow", name))));
  t.deepEqual([began.length, aborted, metric("steps_lost")], [5 * names.length, [], 0]);
  for (const kind of ["first", "method", "alarm", "work"]) t.true(nodesOf(kind).includes("n2"));
  t.false(nodesOf("second").includes("n2"));
  t.true(world.now - before < 6_200, "The new node continues without waiting for the recovery alarm.");
});

test("deployments: a step of the last node can call other objects while that node closes", async (t) => {
  const results: unknown[] = [];
  const { call, close } = await cluster(
    (host) => ({
      box: defineObject({ initial: 0, methods: { add: (object) => ++object.state } }),
      flow: defineWorkflow({
        run: (run) =>
          run.step("add", async ({ objects }) => {
            await sleep(host, 1_000);
            results.push(await objects.call("box", "a", "add"));
          }),
      }),
    }),
    { nodes: 1 },
  );
  await call("n1", "flow", "1", "start");
  await close("n1");
  t.deepEqual(results, [1]);
});

test("deployments: work that outlasts the limits is aborted with a warning, and does not count as lost", async (t) => {
  const { define, aborted } = application(3_600_000);
  const options = { graceMs: 500, moveMs: 2_000, lostAttemptsMax: 1 };
  const { world, call, open, close, warnings, metric } = await cluster((host) => define(host), {
    nodes: 2,
    later: ["n2"],
    options,
  });
  for (const name of names) await call("n1", "flow", name, "start");
  await open("n2");
  await world.runFor(1_900);
  const moving = metric("moving");
  t.deepEqual([moving > 0, aborted], [true, []]);
  await world.runFor(5_000);
  t.is(aborted.length, moving);
  await close("n2");
  await world.runFor(5_000);
  t.is(aborted.length, 2 * moving);
  for (const name of names) {
    const { status, waitingFor } = await call("n1", "flow", name, "inspect");
    t.deepEqual([status, waitingFor[0].attempts], ["running", aborted.includes(`first ${name}`) ? 3 : 1]);
  }
  t.regex(warnings[0]!, /flow\/\d+ is aborted.*raise moveMs/);
  t.regex(warnings.at(-1)!, /aborted.*graceMs/);
});

test("deployments: a version that is rolled back strands only the runs that it has started, and says so", async (t) => {
  let version = 1;
  const run = async (run: WorkflowRun) => run.waitForEvent("go");
  const { world, ask, call, open, close, warnings, metric } = await cluster(
    () => ({
      flow: defineWorkflow({ version, run, earlier: version > 1 ? { 1: run } : {} }),
      box: defineObject({
        version,
        initial: { count: 0 },
        migrate: (state) => ({ ...state, isNew: true }),
        methods: { read: (object) => object.state, ring: (object) => object.setAlarm({ afterMs: 1_000 }) },
        onAlarm: (object) => void object.state.count++,
      }),
    }),
    { nodes: 1 },
  );
  const deploy = async (next: number) => {
    await close("n1");
    version = next;
    await open("n1");
  };
  await call("n1", "flow", "old", "start");
  await call("n1", "box", "read", "ring");
  await world.runFor(2_000);
  await deploy(2);
  t.deepEqual(await call("n1", "box", "read", "read"), { count: 1, isNew: true });
  await call("n1", "flow", "old", "send", "other");
  for (const name of ["new", "done"]) await call("n1", "flow", name, "start");
  await call("n1", "flow", "done", "send", "go");
  await call("n1", "box", "changed", "ring");
  await deploy(1);
  t.deepEqual(await call("n1", "box", "read", "read"), { count: 1 });
  for (const name of ["old", "new"]) await call("n1", "flow", name, "send", "go", name);
  const statuses = async () =>
    (await ask("n1", (objects) => runsById(objects, "flow"))).map(({ status }) => status);
  t.deepEqual(await statuses(), ["completed", "blocked", "completed"]);
  await world.runFor(25_000);
  t.deepEqual([metric("runs_blocked"), metric("alarms_stranded")], [1, 1]);
  t.regex(
    warnings.join("\n"),
    /"new" of flow is blocked.*version 2.*\nbox\/changed cannot continue.*version 2/,
  );
  await deploy(2);
  await world.runFor(15_000);
  t.is(await ask("n1", (objects) => resultOf(objects, "flow", "new")), "new" as never);
  t.is(metric("alarms_stranded"), 0);
});

test("deployments: parent and child may be defined on different nodes, and a type that has gone is reported", async (t) => {
  const { world, ask, call, close, open, warnings, metric } = await cluster((host) => {
    if (host.id === "n2") return { order: defineWorkflow({ run: (run) => run.child("bill", "invoice") }) };
    if (host.id === "n3")
      return { invoice: defineWorkflow({ run: (run) => run.sleep("print", 1_000).then(() => "pdf") }) };
    return {} as never;
  });
  await call("n2", "order", "1", "start");
  t.is(await ask("n2", (objects) => resultOf(objects, "order", "1")), "pdf" as never);
  await call("n2", "order", "2", "start");
  await world.runFor(500);
  await close("n2");
  await world.runFor(40_000);
  t.regex(warnings.join("\n"), /of invoice cannot report to its parent "2" of order/);
  await open("n2");
  t.is(await ask("n2", (objects) => resultOf(objects, "order", "2")), "pdf" as never);
  await call("n2", "order", "3", "start");
  await world.runFor(500);
  await close("n3");
  await world.runFor(25_000);
  t.regex(warnings.at(-1)!, /no running node defines invoice/);
  t.true(metric("alarms_stranded") > 0);
});

test("deployments: a child whose node is down is started and cancelled later, and does not keep its parent from moving [slow]", async (t) => {
  const log: string[] = [];
  const { world, call, close, open, metric } = await cluster(
    (host) => {
      const note = (run: WorkflowRun, text: string) => run.step(text, () => void log.push(text));
      const parcel = defineWorkflow({
        run: (run, ms: number) => run.sleep("pack", ms).then(() => note(run, "ship")),
      });
      const order = defineWorkflow({
        run: (run, ms: number) =>
          Promise.all([
            run.child("send", "parcel", ms),
            run.sleep("pause", 3_000).then(() => note(run, "mail")),
          ]),
      });
      return host.id === "n3" ? { parcel } : ({ order } as never);
    },
    { later: ["n2"] },
  );
  await call("n1", "order", "cancelled", "start", 100_000);
  await world.runFor(1_000);
  await close("n3");
  for (const name of names) await call("n1", "order", name, "start", 0);
  await open("n2");
  await call("n2", "order", "cancelled", "cancel");
  await call("n2", "order", "late", "start", 0);
  await world.until(() => metric("commits") > 1_000, 40_000);
  t.deepEqual([log.length, metric("moving"), metric("commits") < 1_000], [names.length + 1, 0, true]);
  await open("n3");
  await world.runFor(150_000);
  t.is(log.filter((text) => text === "ship").length, names.length + 1);
  t.like(await call("n1", "order", "cancelled", "inspect"), { status: "cancelled" });
});

test("deployments: alarms wait while the program has no onAlarm, with one warning", async (t) => {
  const rang: string[] = [];
  let onAlarm = (object) => void rang.push(object.name);
  const methods = { ring: (object) => object.setAlarm({ afterMs: 5_000 }), alarm: (object) => object.alarm };
  const { world, call, open, close, warnings } = await cluster(
    () => ({ box: defineObject({ initial: {}, methods, onAlarm }) }),
    { nodes: 1 },
  );
  const deploy = async (next) => {
    await close("n1");
    onAlarm = next;
    await open("n1");
    await world.runFor(20_000);
  };
  for (const name of names) await call("n1", "box", name, "ring");
  const [handler, at] = [onAlarm, await call("n1", "box", "0", "alarm")];
  await deploy(undefined);
  t.is(await call("n1", "box", "0", "alarm"), at);
  t.is(world.node("n1").objects.metrics().objects_alarms, 0);
  await deploy(handler);
  t.deepEqual(rang.toSorted(), names.toSorted());
  t.is(warnings.filter((text) => /alarm/.test(text)).length, 1);
});
