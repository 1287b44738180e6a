import { readFileSync } from "node:fs";
import { Access } from "@coterie/service-kit/internal/gateway";
import { statusProblems } from "@coterie/service-kit/internal/node";
import test from "ava";
import { defineWorkflow } from "../../src/index.ts";
import { describeDecision } from "../../src/node/members/decision-log.ts";
import { pressureText, warningOf } from "../../src/node/quota/quota-texts.ts";
import { GaugeProblems } from "../../src/problems/gauge-problems.ts";
import { readableProblems, readableStatus } from "../../src/problems/readable.ts";
import { testCluster } from "../../src/testing/index.ts";
import { began } from "../support/nodes.ts";

const minute = 60_000;
const kindsOf = (problems = []) => problems.map(({ kind }) => kind);
const member = (id, more) => ({ id, state: "alive", votes: true, ...more });
const status = { id: "a", members: [member("a")], groups: {}, decisions: [] };
const group = (gauges, counts = [0, 0]) => ({
  groups: [{ group: "store", gauges, writes: { bounds: [1], counts } }],
});
const reader = (...scopes) =>
  new Access(
    "reader",
    scopes
      .map((scope) => scope.split(":"))
      .map(([service, prefix = ""]) => ({ service, right: "read", prefix })),
  );

/** The kind of each alert. For those of `GaugeProblems`, also the readings in each minute, and the minutes until it is listed. */
const alerts = {
  NodeDown: ["spare-down"],
  NoLeader: ["no-leader"],
  NodeCutOff: ["no-leader"],
  TooFewVoters: ["few-voters", () => ({ status: { ...status, members: [member("a"), member("b")] } }), 5],
  FrequentElections: ["elections", (i) => group({ has_leader: 1, term: 100 + i }), 11],
  WritesPilingUp: ["waiting-writes", () => group({ pending_writes: 1_001 }), 5],
  SlowWrites: ["slow-writes", (i) => group({}, [90 * i, i]), 11],
  NodeHasProblem: ["not-ready"],
  DamagedData: ["repair"],
  DamageNotRepaired: ["damage"],
  DataNotVerified: ["not-verified", () => ({ metrics: { health_scrubbed_bytes: 1 } }), 2_880],
  CertificateExpiring: ["certificate", () => ({ metrics: { transport_certificate_expiring: 1 } }), 0],
  Problem: ["unknown"],
  NodeNotReady: ["not-ready", () => ({ awaitsVote: true }), 5],
  TokenExpiring: ["token", () => ({ metrics: { tokens_expiring: 1 } }), 0],
  VoterDown: ["voter-down"],
  DependsOnOneZone: ["zone"],
  BackupFailing: ["backup"],
  DiskAlmostFull: ["disk", () => ({ metrics: { disk_free_bytes: 4, disk_state_bytes: 9 } }), 0],
  StoreAlmostFull: ["quota"],
  QueuesAlmostFull: ["quota"],
  OneQueueAlmostFull: ["full-queue", () => ({ metrics: { queue_fullest_ratio: 0.81 } }), 0],
  NewDeadLetters: ["failed-jobs"],
  JobsWaitTooLong: ["backlog"],
  QueueWithoutWorkers: ["no-worker"],
  JobsExpired: ["expired"],
  WorkerLost: ["worker-lost"],
  ManyAttemptsFail: [
    "failed-attempts",
    (i) => ({ jobs: [{ name: "mail", completed: 9 * i, failedAttempts: 6 * i }] }),
    16,
  ],
  RunsFailed: ["failed-runs"],
  AlarmsStuck: ["stranded"],
  RunsStuck: ["blocked"],
};

test("problem list: each alert has a kind, which begins and ends with its cause", (t) => {
  const rules = readFileSync(new URL("../../deploy/alerts.yaml", import.meta.url), "utf8");
  const manual = readFileSync(
    new URL("../../../../../docs/operations/monitoring.md", import.meta.url),
    "utf8",
  );
  t.deepEqual(rules.match(/(?<=alert: Coterie)\w+/g), Object.keys(alerts));
  for (const [kind, readings, minutes] of Object.values(alerts)) {
    t.true(manual.includes(`\`${kind}\``), kind);
    if (!readings) continue;
    let i = 0;
    const calm = { status, metrics: {}, groups: [], jobs: [], votersMax: 3 };
    const gauges = new GaugeProblems({ now: () => i * minute }, () => ({
      ...calm,
      ...(i <= minutes && readings(i)),
    }));
    for (; i <= minutes + 1; i++) t.deepEqual(kindsOf(gauges.read()), i === minutes ? [kind] : [], kind);
  }
});

test("problem list: a full queue, and a failure without a dead letter", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const queue = await (await cluster.queues()).open("mail", {
    bytesMax: 100_000,
    attemptsMax: 1,
    deadLetters: null,
  });
  const listed = async () => kindsOf(await cluster.inspector.problems());
  await queue.put("x".repeat(90_000));
  t.deepEqual(await listed(), ["full-queue"]);
  await (await queue.get()).reject();
  t.deepEqual(await listed(), ["failed-jobs"]);
  await cluster.advance(16 * minute);
  t.deepEqual(await listed(), []);
});

test("problem list: every node shows the certificate of one, once [slow]", async (t) => {
  const nodes = await began("certificate");
  for (const count of [1, 0]) {
    nodes.world.node("b").host.metrics = () => ({ listener_certificate_expiring: count });
    await nodes.world.runFor(11_000);
    for (const id of "ab") {
      const listed = await nodes.ask(id, (cluster) => cluster.inspector.problems());
      t.deepEqual(
        listed.map(({ kind, name }) => `${kind} ${name}`),
        count ? ["certificate b"] : [],
      );
    }
  }
  // The others still count it as alive.
  nodes.world.crash("c");
  await t.notThrowsAsync(nodes.ask("a", (cluster) => cluster.inspector.problems({ timeoutMs: 300 })));
});

test("problem list: a past warning is no problem, and one cause has one entry", (t) => {
  const listed = (text, more) =>
    statusProblems({ ...status, decisions: [{ at: 0, text, isProblem: true }], ...more }, 0);
  t.deepEqual(listed("a starts before it could compare its data with the backup."), []);
  const failed = describeDecision({ group: "store", change: { type: "add" }, error: new Error("No.") });
  t.deepEqual(kindsOf(listed(failed)), ["incident"]);
  const quotas = [{ warning: warningOf({ service: "store" }, { by: "full", nodes: ["a"] }, { history: 0 }) }];
  const full = listed("", { quotas, members: [member("a", { problems: [pressureText("a", "full")] })] });
  t.deepEqual(kindsOf(full), ["disk"]);
  t.regex(full[0].text, /The store is full/);
  const members = [member("a", { problems: ["Node a hears no leader of store."] })];
  t.deepEqual(kindsOf(listed("", { members, groups: { store: { leader: null } } })), ["no-leader"]);
});

test("problem list: only a backup that lags gets advice on reaching the bucket", (t) => {
  const textOf = (problem) =>
    statusProblems({ ...status, backup: { url: "s3://b", ageMs: 0, problem } }, 0)[0].text;
  t.regex(textOf("The backup is failing."), /can reach and write/);
  t.regex(textOf("This cluster writes to branch 1, but a restore takes branch 2."), /later writes\.$/);
});

test("problem list: a warning of a lasting trouble without another entry is an incident", (t) => {
  const warnings = {
    "backup/upload/uploader": [" has a gap before "],
    "backup/retention/maintenance": [
      "may no longer be restorable",
      "cannot check the backup for missing objects",
      "The backup cannot merge",
      "The backup cannot delete",
    ],
    "node/members/member-keeper": ["No node is in the preferred zone"],
    "node/quota/disk-watch": ["cannot measure its disk"],
    "node/quota/quota-keeper": [" is too small: ", "The store keeps only", "Finished jobs have filled"],
  };
  for (const [file, texts] of Object.entries(warnings))
    for (const text of texts) {
      t.true(readFileSync(new URL(`../../src/${file}.ts`, import.meta.url), "utf8").includes(text), text);
      const decisions = [{ at: 0, text, isProblem: true }];
      t.deepEqual(kindsOf(statusProblems({ ...status, decisions }, 0)), ["incident"], text);
    }
});

test("problem list: the status shows stuck runs only to those who may read their prefix [slow]", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const flow = defineWorkflow({ recoveryMs: minute, run: (run) => run.task("mail") });
  await (await cluster.objects({ salary: flow }, { prefix: "payroll/" })).get("salary", "1").start();
  await (await cluster.instance().objects({ order: flow })).get("order", "1").start();
  await cluster.advance(20 * minute);
  const namesFor = (scope) =>
    readableStatus(reader(scope), cluster.status()).problems?.map(({ name }) => name);
  t.deepEqual(["objects", "store:payroll/", "queues"].map(namesFor), [["order"], ["salary"], undefined]);
});

test("problem list: an entry names no other queue, workflow or key than the token may read", (t) => {
  const all = [
    { kind: "failed-jobs", about: "queue", name: "mail", target: "secret" },
    { kind: "stuck", about: "queue", name: "mail-secret", target: "coterie.workflow-results.mail-secret" },
    { kind: "unknown", about: "cluster", text: "The runs could not be checked. The key secret is damaged." },
  ];
  const shown = readableProblems(reader("queues:mail"), all);
  t.deepEqual(kindsOf(shown), ["failed-jobs", "unknown", "hidden"]);
  t.notRegex(JSON.stringify(shown), /secret/);
  t.deepEqual(readableProblems(reader("queues", "store"), all), all);
  const outputs = [all[1], { ...all[1], target: `${all[1].target}:0123abcd:payroll/` }];
  t.deepEqual(kindsOf(readableProblems(reader("queues", "objects"), outputs)), ["stuck", "hidden"]);
});
