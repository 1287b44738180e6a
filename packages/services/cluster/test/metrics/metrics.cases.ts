import { readFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { defineWorkflow, openCluster } from "../../src/index.ts";
import { counters, gauges } from "../../src/metrics/metric-descriptions.ts";
import { clientOf, roles } from "../support/roles.ts";

const page = readFileSync(new URL("../../../../../docs/reference/metrics.md", import.meta.url), "utf8");
const keyOf = (name) => (name in counters ? name : name.replace(/_total$/, ""));
/** The rows of a section's table. */
const describedIn = (section) =>
  Array.from(
    section.matchAll(/^\| `(\w+)` +\| (counter|gauge|histogram) +\| (.+?) +\|$/gm),
    ([, name, type, text]) => ({
      name,
      type,
      help: text.replaceAll(/\[(.+?)\]\(.+?\)/g, "$1").replaceAll("`", ""),
    }),
  );
/** The internal metrics, which a section only lists by type. */
const namedIn = (section) =>
  [...section.matchAll(/^- (Gauge|Counter)s: (.+)$/gm)].flatMap(([, type, names]) =>
    names
      .match(/\w+/g)
      .map((name) => ({ name, type: type.toLowerCase(), help: gauges[name] ?? counters[keyOf(name)] })),
  );
const sections = page.split(/^## /m).filter((section) => !section.startsWith("Your own stack"));
const allRows = sections.flatMap((section) =>
  [...describedIn(section), ...namedIn(section)].map((row) => ({
    ...row,
    hasGroup: section.startsWith("Replicated groups"),
    isOnlyText: /^(Jobs|Workflows|Every kind of node)\n/.test(section),
  })),
);
const rows = allRows.filter(({ isOnlyText }) => !isOnlyText);
const onlyText = allRows.filter(({ isOnlyText }) => isOnlyText);
const documented = rows.filter(({ name }) => !/^outbox_|_certificate_/.test(name));
const groups = ["cluster", "store", "queues", "coordination"];

test("the metrics reference has the types and descriptions that Prometheus gets", (t) => {
  for (const [kind, descriptions] of Object.entries({ counter: counters, gauge: gauges }))
    t.deepEqual(
      Object.fromEntries(
        rows.filter(({ type }) => type === kind).map(({ name, help }) => [keyOf(name), help]),
      ),
      descriptions,
    );
  for (const { name, type } of allRows) t.is(name.endsWith("_total"), type === "counter", name);
});

test("the metrics reference lists exactly the metrics of a node with all services [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const backup = { url: join(directory, "backup"), key: "k".repeat(32) };
  await using cluster = await openCluster({ id: "a", directory, backup });
  await cluster.services(["store", "queues", "tasks", "coordination", "documents"]);
  await cluster.objects({ counter: { initial: 0, methods: {} }, flow: defineWorkflow({ async run() {} }) });
  await (await cluster.queues()).open("mails");
  await using _client = await openCluster({ directory, backup });
  await until(() => cluster.prometheus().includes("workflow_runs"));
  const expected = (plain, inGroup) =>
    documented
      .flatMap(({ name, hasGroup }) => (hasGroup ? groups.map((group) => inGroup(name, group)) : plain(name)))
      .sort();

  const text = cluster.prometheus();
  const series = expected(
    (name) => `coterie_${name}`,
    (name, group) => `coterie_${name}{group="${group}"}`,
  );
  const isDocumented = (one) =>
    onlyText.some(({ name }) => new RegExp(`^coterie_${name}(_bucket|_sum|_count)?{`).test(one));
  t.deepEqual(
    text
      .match(/^coterie_\S+/gm)
      .filter((one) => !isDocumented(one))
      .sort(),
    series,
  );
  for (const { name, type, help } of [...documented, ...onlyText])
    t.true(text.includes(`# HELP coterie_${name} ${help}\n# TYPE coterie_${name} ${type}\n`), name);

  const keys = expected(keyOf, (name, group) => name.replace("raft_", `raft_${group}_`));
  t.deepEqual(Object.keys(cluster.metrics()).sort(), keys);
  const ofHost = documented.filter(
    ({ name, hasGroup }) => !hasGroup && !/^(backup|disk|cluster|store)_/.test(name),
  );
  t.deepEqual(Object.keys(cluster.host.metrics()).sort(), ofHost.map(({ name }) => keyOf(name)).sort());
});

test("the metrics show how full the store and the queues are", async (t) => {
  await using cluster = await openCluster({ inMemory: true, quotaBytes: 50e6 });
  const { store, queues } = await cluster.services(["store", "queues"]);
  await store.put("key", "x".repeat(5_000));
  await (await queues.open("small", { bytesMax: 10_000 })).put("x".repeat(5_000));
  await (await queues.open("large")).put("x".repeat(50_000));
  const metrics = cluster.metrics();
  t.is(metrics.store_keys, 1);
  t.deepEqual(
    [metrics.store_bytes_max, metrics.queue_bytes_max].map((max) => Math.round(max / 1e6)),
    [50, 50],
  );
  t.is(Math.floor(metrics.store_bytes / 1_000), 5);
  t.is(metrics.queue_fullest_ratio.toFixed(1), "0.5");
});

test("a client gives its counters the names that they have on a node", async (t) => {
  const node = await roles["a node"](t);
  for (const cluster of [node, await clientOf(t, node)]) {
    await cluster.objects({ counter: { initial: 0, methods: {} } });
    t.regex(cluster.prometheus(), /^# TYPE coterie_objects_calls_total counter$/m);
    t.is(cluster.metrics().objects_calls, 0);
  }
});
