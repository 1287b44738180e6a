// A real Prometheus scrapes one node of each kind, and runs the queries of the dashboard, the alert rules and the autoscaler.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterHandle, defineWorkflow, openCluster } from "@coterie/cluster";
import { needs } from "@coterie/test-support";
import ava from "ava";
import { parse } from "yaml";
import { Cluster, occupy } from "./cluster.ts";
import { broker } from "./configurations/broker.ts";
import { demo } from "./configurations/demo.ts";
import { etcd } from "./configurations/etcd.ts";
import { zookeeper } from "./configurations/zookeeper.ts";
import { until } from "./waiting.ts";

const isInstalled = ["prometheus", "promtool"].every((name) => spawnSync(name, ["--version"]).status === 0);
const test = needs("Prometheus", isInstalled, ava.serial);

const deploy = join(import.meta.dirname, "../../../../packages/services/cluster/deploy");
const read = (name) => readFileSync(join(deploy, name), "utf8");
const dashboard = JSON.parse(read("grafana.json"));
const rules = parse(read("alerts.yaml")).groups.flatMap((group) => group.rules);
const { triggers } = parse(read("keda.yaml")).spec;

const token = "t".repeat(32);
const serve = {
  name: "serve",
  main: demo.main,
  start: (node) => ["serve", "--http", node.address("client")],
  probePort: "client",
  metricsPort: "client",
  write: (node, value) =>
    node.text("client", `/coterie/v1/kv/${value}`, {
      method: "PUT",
      body: value,
      headers: { authorization: `Bearer ${token}` },
    }),
};
/** In a container, only the port of the broker's HTTP API can be reached. */
const kinds = [serve, demo, etcd, zookeeper, { ...broker, metricsPort: "admin" }];
const jobs = ["coterie", ...kinds.map(({ name }) => name)].sort();

const ends = [];
const targets = new Map();
const writers = [];
let prometheus = "";
let application: ClusterHandle;

async function freeAddress() {
  const server = await occupy(0);
  const { port } = server.address();
  await once(server.close(), "close");
  return `127.0.0.1:${port}`;
}

/** An application with a backlog of three jobs that no worker takes, a failed and an expired job, and a failed run. */
async function startApplication(folder) {
  const options = {
    directory: join(folder, "app"),
    backup: { url: join(folder, "backup"), key: token },
    log: () => {},
  };
  application = await openCluster(options);
  ends.push(() => application.close());
  const { tasks, store } = await application.services(["tasks", "store"]);
  const fail = () => Promise.reject(new Error("no luck"));
  const flows = await application.objects({ order: defineWorkflow({ run: fail }) });
  await flows.get("order", "1").start();
  await flows
    .get("order", "1")
    .result()
    .catch(() => {});
  const client = await openCluster(options);
  ends.push(() => client.close());
  await (await client.tasks()).work('say "hi"', ({ input }) => (input === "bad" ? fail() : input));
  await tasks.add('say "hi"', "bad", { attemptsMax: 1 });
  await tasks.add("code", 1, { ttlMs: 1 });
  for (const to of ["a", "b", "c"]) await tasks.add("welcome", { to });
  writers.push(() => Promise.all([store.put("key", "value"), tasks.run('say "hi"', "good")]));
  const server = createServer((_, response) => response.end(application.prometheus())).listen(0, "127.0.0.1");
  ends.push(() => server.close().closeAllConnections());
  await once(server, "listening");
  targets.set("coterie", `127.0.0.1:${server.address().port}`);
}

async function startPrometheus(folder) {
  const scrapes = [...targets].map(([name, target]) => ({
    job_name: name,
    static_configs: [{ targets: [target] }],
    ...(name === "serve" && { authorization: { credentials: token } }),
    ...(name === "broker" && { basic_auth: { username: "guest", password: "guest" } }),
  }));
  const global = { scrape_interval: "1s", evaluation_interval: "1s" };
  const file = join(folder, "prometheus.json");
  writeFileSync(
    file,
    JSON.stringify({ global, rule_files: [join(deploy, "alerts.yaml")], scrape_configs: scrapes }),
  );
  prometheus = await freeAddress();
  const flags = [
    `--config.file=${file}`,
    `--storage.tsdb.path=${folder}/series`,
    `--web.listen-address=${prometheus}`,
  ];
  const child = spawn("prometheus", flags, { stdio: "ignore" });
  const exit = once(child, "exit");
  ends.push(() => child.kill("SIGKILL") && exit);
}

async function ask(path, parameters = {}) {
  const response = await fetch(`http://${prometheus}/api/v1/${path}?${new URLSearchParams(parameters)}`);
  const { data, error } = await response.json();
  if (error) throw new Error(`${error}: ${parameters.query}`);
  return data;
}

const filled = (text) => text.replaceAll(/\$(job|queue)/g, ".+").replaceAll("$__rate_interval", "5m");
const query = async (text) => (await ask("query", { query: filled(text) })).result;
const valuesOf = async (text) => (await query(text)).map(({ value }) => Number(value[1]));
const jobsOf = async (text) => [...new Set((await query(text)).map(({ metric }) => metric.job))].sort();

if (isInstalled) {
  ava.before(async () => {
    const folder = mkdtempSync(join(tmpdir(), "monitoring-"));
    ends.push(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
    process.env.COTERIE_TOKENS = token;
    await startApplication(folder);
    for (const kind of kinds) {
      const cluster = await Cluster.create(kind);
      ends.push(() => cluster.close());
      const [node] = cluster.members;
      cluster.members = node.peers = [node];
      await cluster.startAll();
      targets.set(kind.name, node.address(kind.metricsPort));
      writers.push(() => cluster.write(node));
    }
    await startPrometheus(folder);
    await until("Prometheus has seen writes on all nodes", async () => {
      await Promise.all(writers.map((write) => write()));
      const written = await jobsOf("increase(coterie_write_duration_seconds_count[5m]) > 2");
      return `${written}` === `${jobs}` && (await query("coterie_workflow_runs")).length > 0;
    });
  });

  ava.after.always(async () => {
    for (const end of ends.reverse()) await end();
  });
}

test("promtool accepts the metrics of each kind of node, apart from names that must stay", async (t) => {
  for (const [name, target] of targets) {
    const headers = { authorization: name === "broker" ? `Basic ${btoa("guest:guest")}` : `Bearer ${token}` };
    const input = await (await fetch(`http://${target}/metrics`, { headers })).text();
    const { stdout, stderr } = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" });
    const isOldName = (line) =>
      /^\w+ .*(suffix|abbreviated units|use base unit|should not include type)/.test(line) &&
      !/^coterie_(jobs|group|write|workflow)_/.test(line);
    t.deepEqual(
      `${stdout}${stderr}`.split("\n").filter((line) => line !== "" && !isOldName(line)),
      [],
      name,
    );
    t.is(input.match(/^# HELP /gm).length, input.match(/^# TYPE /gm).length, name);
  }
});

test("every query names only metrics and labels that exist", async (t) => {
  await until("the expired job is listed", async () => (await query("coterie_work_problem")).length > 0);
  // These nodes have no certificates, and lose no worker.
  const absent = [
    "coterie_transport_certificate_expiring",
    "coterie_listener_certificate_expiring",
    "worker",
  ];
  const known = new Set([...absent, ...(await ask("label/__name__/values")), ...(await ask("labels"))]);
  const words = ["by", "on", "and", "or", "unless", "group_right"];
  const queries = [
    ...dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
    ...dashboard.templating.list.flatMap(({ query }) => query.query ?? []),
    ...rules.map(({ expr }) => expr),
    ...triggers.map(({ metadata }) => metadata.query),
  ];
  for (const text of queries) {
    const bare = text.replaceAll(/"[^"]*"|\[[^\]]*\]/g, "");
    // Functions and aggregations are followed by a parenthesis, or by `by`.
    const names = bare.match(/\b[a-z_]\w*\b(?!\(| by\b)/g).filter((name) => !words.includes(name));
    t.not(names.length, 0);
    t.deepEqual(
      names.filter((name) => !known.has(name)),
      [],
      text,
    );
  }
});

test("every panel has data, and those for every kind of node have it for each kind", async (t) => {
  let row = "";
  for (const { type, title, targets = [] } of dashboard.panels) {
    if (type === "row") row = title;
    for (const { expr } of targets) {
      const found = await jobsOf(expr);
      // An application exports the metrics of its process itself.
      const expected = jobs.filter((job) => job !== "coterie" || !expr.includes("process_"));
      if (row === "Every kind of node") t.deepEqual(found, expected, title);
      else t.not(found.length, 0, title);
    }
  }
});

test("the rules notice what is wrong with these nodes, and nothing else", async (t) => {
  const activeIn = async (name) => (await jobsOf(`ALERTS{alertname="Coterie${name}"}`)).join();
  await until("the rules have run", async () => (await activeIn("QueueWithoutWorkers")) === "coterie");
  await until("the expired job is noticed", async () => (await activeIn("JobsExpired")) === "coterie");
  const failed = 'ALERTS{alertname="CoterieProblem",kind="failed-runs"}';
  await until("the failed run is a problem", async () => (await jobsOf(failed)).join() === "coterie");
  t.is(await activeIn("TooFewVoters"), jobs.join());
  // Each node verifies its data about half a minute after its start.
  await until("all nodes have verified their data", async () => (await activeIn("DataNotVerified")) === "");
  const states = (await ask("rules")).groups.flatMap((group) => group.rules);
  t.deepEqual(
    states.map(({ health }) => health),
    rules.map(() => "ok"),
  );
  // On a busy machine, writes may really be slow.
  const active = states.filter(({ name, state }) => state !== "inactive" && name !== "CoterieSlowWrites");
  t.deepEqual(active.map(({ name }) => name).sort(), [
    "CoterieJobsExpired",
    "CoterieProblem",
    "CoterieQueueWithoutWorkers",
    "CoterieTooFewVoters",
  ]);
  t.deepEqual(await valuesOf('coterie_workflow_runs{status="failed"}'), [1]);
  t.deepEqual(await valuesOf(String.raw`coterie_jobs_failed_total{queue="say \"hi\""}`), [1]);
});

test("the autoscaler gets one number for the backlog and one for its age, and 0 while the queue is paused", async (t) => {
  const numbers = () => Promise.all(triggers.map(({ metadata }) => valuesOf(metadata.query)));
  const [backlog, age] = await numbers();
  t.deepEqual([backlog, age.map((seconds) => seconds > 0)], [[3], [true]]);
  await (await application.queues()).existing("welcome").pause();
  await until("both numbers are 0", async () => `${await numbers()}` === "0,0");
});
