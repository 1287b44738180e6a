// Inputs that only some releases accept, and the failures that middleware sees.
import { sleep } from "@coterie/host";
import test from "ava";
import { defineTask, NonRetryableError } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";

const minute = 60_000;
const oneOf = (...known) => ({
  "~standard": {
    validate: (value) =>
      known.includes(value) ? { value: value.toUpperCase() } : { issues: [{ message: "unknown" }] },
  },
});
const mailOf = (...known) => defineTask("mail", { input: oneOf(...known), attemptsMax: 1 });

async function setUp(t, ...inner) {
  const [reports, results, warnings] = [[], [], []];
  const report = (call, next) =>
    next().then(
      (result) => void results.push([call.input, result]),
      ({ name }) =>
        void reports.push(
          [call.name, name, call.key, call.isLastAttempt && "last", call.isCancelled && "cancelled"]
            .filter(Boolean)
            .join(" "),
        ),
    );
  const cluster = await testCluster({
    middleware: [report, ...inner],
    workWaitMs: 0,
    onWarning: (text) => warnings.push(text),
  });
  t.teardown(() => cluster.close());
  return { cluster, tasks: await cluster.tasks(), clock: cluster.host.clock, reports, results, warnings };
}

test("jobs with one attempt wait for a late and busy worker that accepts them, in the order of their key [slow]", async (t) => {
  const { cluster, tasks, clock } = await setUp(t, ({ input }, next) =>
    input === "new" ? input.no.such : next(),
  );
  const [before, after] = [mailOf("old"), mailOf("old", "new")];
  const keyed = [];
  const send = ({ input, key }) => sleep(clock, 20_000).then(() => void (key && keyed.push(input)));
  await tasks.work(before, send);
  await tasks.addAll(["new", "old", "new"].map((input) => after.with(input, { key: "k", keyOrder: "due" })));
  await tasks.addAll(Array.from({ length: 10 }, () => after.with("new")));
  await cluster.advance(20 * minute);
  await tasks.work(after, send);
  await cluster.advance(40 * minute);
  t.deepEqual(keyed, ["NEW", "OLD", "NEW"]);
  t.like(await tasks.counts(after), { failed: 0, delayed: 0, waiting: 0 });
  t.is(cluster.status().problems, undefined);
});

test("an input that no release accepts is visible soon, and fails although workers restart [slow]", async (t) => {
  const { cluster, tasks, reports, warnings } = await setUp(t);
  const id = await tasks.add("mail", "typo");
  const work = async (minutes) => {
    await using _ = await tasks.work(mailOf("old"), () => t.fail());
    await cluster.advance(minutes * minute);
  };
  await work(6);
  t.regex(warnings[0], /waits for a worker that accepts its input/);
  t.regex((await tasks.get(id)).error, /does not match its schema/);
  t.regex(cluster.status().problems[0].text, /workers have refused for [56] minutes/);
  for (let i = 0; i < 4; i++) await work(60);
  t.like(await tasks.get(id), { status: "failed" });
  t.is((await tasks.get(id)).attempts.at(-1).attempt, 60);
  t.deepEqual(reports, ["mail InvalidInputError", "mail InvalidInputError last"]);
  t.is(cluster.status().problems, undefined);
});

test("earlier postponements do not count as refusals [slow]", async (t) => {
  const { cluster, tasks } = await setUp(t);
  const id = await tasks.add("mail", "new");
  const worker = await tasks.work(mailOf("new"), ({ postpone }) => postpone(100));
  await cluster.advance(10_000);
  await worker.close();
  await tasks.work(mailOf("old"), () => {});
  await cluster.advance(10 * minute);
  t.like(await tasks.get(id), { status: "delayed" });
});

test("middleware sees each failure of a job once, and the handler's own input and output", async (t) => {
  const { cluster, tasks, clock, reports, results } = await setUp(t);
  const fail = () => Promise.reject(new Error("down"));
  const obey = ({ signal }) => sleep(clock, minute, signal);
  const limit = { holdMsMax: 1_000, attemptsMax: 1 };
  const ids = {};
  for (const [name, settings, handler, adding, working] of [
    ["good", { input: oneOf("a"), output: oneOf("b") }, () => "b"],
    ["twice", {}, fail, { attemptsMax: 2, key: "acme" }],
    ["final", {}, () => Promise.reject(new NonRetryableError("no"))],
    ["chosen", {}, fail, {}, { retryAfterMs: () => Number.POSITIVE_INFINITY }],
    ["output", { output: oneOf() }, () => "b"],
    ["unstored", {}, () => sleep(clock, 1_000).then(() => fail)],
    ["ignores", limit, () => sleep(clock, 20_000).then(fail)],
    ["obeys", limit, obey],
    ["stopped", {}, obey],
  ]) {
    await tasks.work(defineTask(name, settings), handler, working);
    ids[name] = await tasks.add(name, "a", adding);
  }
  await tasks.addFlow({ name: "good", input: "a", children: [{ name: "output", key: "child" }] });
  await cluster.advance(1_000);
  await tasks.cancel(ids.stopped, { running: true });
  await cluster.advance(9_000);
  t.deepEqual(results[0], ["A", "b"]);
  t.true(reports.includes("ignores DeliveryLostError last"));
  await cluster.advance(20_000);
  t.deepEqual(reports.sort(), [
    "chosen Error last",
    "final NonRetryableError last",
    "good TaskFailedError last",
    "ignores DeliveryLostError last",
    "ignores Error last cancelled",
    "obeys DeliveryLostError last",
    "output InvalidInputError child last",
    "output InvalidInputError last",
    "stopped DeliveryCancelledError cancelled",
    "twice Error acme",
    "twice Error acme last",
    "unstored OptionError last",
  ]);
});
