// Plays the series of three nodes to promtool. Each case changes a few series of a healthy cluster, and names the alerts that fire.
import { execFile, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { parse } from "yaml";
import { root } from "../src/files.ts";

const rules = join(root, "packages/services/cluster/deploy/alerts.yaml");
const hasPromtool = spawnSync("promtool", ["--version"]).status === 0;

const [store, mails] = ['group="store"', 'queue="mails"'];
const writes = (le) => `coterie_write_duration_seconds_bucket{${store},le="${le}"}`;
const runs = (status) => `coterie_workflow_runs{workflow="order",status="${status}"}`;
const jobs = (name) => `coterie_jobs_${name}{${mails}}`;
const problem = (kind, name = mails) => ({ [`coterie_work_problem{kind="${kind}",${name}}`]: 1 });
const group = (name) => `coterie_group_${name}{${store}}`;

/** Each series has 60 steps. A number stays the same; `0+5x60` rises by 5 in each step. An array has one entry for each node. */
const healthy = {
  "up{}": 1,
  [group("has_leader")]: 1,
  [group("is_leader")]: [1, 0, 0],
  // A deployment moves the leadership.
  [group("term")]: "3x50 4 5 6x10",
  [group("voters")]: 3,
  [group("pending_writes")]: 20,
  [writes(1)]: "0+1000x60",
  [writes(10)]: "0+1001x60",
  [writes("+Inf")]: "0+1001x60",
  "coterie_health_problems{}": 0,
  "coterie_health_damage_found_total{}": 1,
  "coterie_health_repairs_total{}": 1,
  "coterie_health_scrub_passes_total{}": "0+2x60",
  "coterie_transport_certificate_expiring{}": 0,
  "coterie_listener_certificate_expiring{}": 0,
  "coterie_tokens_expiring{}": 0,
  "coterie_cluster_ready{}": 1,
  "coterie_cluster_voters{}": 3,
  "coterie_cluster_voters_up{}": 3,
  "coterie_cluster_zones_critical{}": 0,
  "coterie_backup_failing{}": 0,
  "coterie_disk_free_bytes{}": 100,
  "coterie_disk_free_bytes_min{}": 10,
  "coterie_disk_state_bytes{}": 20,
  "coterie_store_bytes{}": 70,
  "coterie_store_bytes_max{}": 100,
  "coterie_queue_used_bytes{}": 70,
  "coterie_queue_bytes_max{}": 100,
  "coterie_queue_fullest_ratio{}": 0.7,
  "coterie_queue_died_total{}": 4,
  [jobs("ready")]: 50,
  [jobs("running")]: 5,
  [jobs("workers")]: 2,
  [jobs("paused")]: 0,
  [jobs("oldest_wait_seconds")]: 20,
  [jobs("wait_seconds_count")]: "0+110x60",
  [jobs("completed_total")]: "0+100x60",
  [jobs("failed_attempts_total")]: "0+10x60",
  [runs("failed")]: 2,
  [runs("blocked")]: 0,
  [runs("stranded")]: 0,
};

const noWorkers = { [jobs("workers")]: 0, [jobs("running")]: 0 };
const noAttempts = { ...noWorkers, [jobs("wait_seconds_count")]: 7 };
const damage = { "coterie_health_damage_found_total{}": ["0x20 1x40", 0, 0] };

/** The alerts that fire, the changed series, and the length of a step in minutes. */
const cases = {
  "a healthy cluster": ["", {}],
  "a healthy cluster, after two and a half days": ["", {}, 60],
  "a short restart": ["", { "up{}": ["1x57 0x2", 1, 1], "coterie_cluster_voters_up{}": "3x57 2x2" }],
  "another program that is down": ["", { 'up{job="other"}': 0 }],
  "a paused queue": ["", { ...noAttempts, [jobs("paused")]: 1, [jobs("oldest_wait_seconds")]: 900 }],
  "consumers that poll": ["", noWorkers],
  "a node that is down": ["NodeDown VoterDown", { "up{}": [1, 1, 0], "coterie_cluster_voters_up{}": 2 }],
  "all nodes down": ["NodeDown", { "up{}": "1x10 0x50", [group("term")]: "3x10" }],
  "no leader": ["NoLeader", { [group("has_leader")]: 0, [group("is_leader")]: 0 }],
  "a node without contact": ["NodeCutOff", { [group("has_leader")]: [1, 1, 0] }],
  "a listed problem": ["Problem", { 'coterie_problem{kind="failed-jobs",name="mails",level="major"}': 1 }],
  "two voters": ["TooFewVoters", { [group("voters")]: 2 }],
  "an election each minute": ["FrequentElections", { [group("term")]: "3+1x60" }],
  "many pending writes": ["WritesPilingUp", { [group("pending_writes")]: [2_000, 0, 0] }],
  "slow writes": ["SlowWrites", { [writes(1)]: "0+900x60" }],
  "a disk that hangs": ["NodeHasProblem", { "coterie_health_problems{}": [0, 1, 0] }],
  "a repair": ["DamagedData", { ...damage, "coterie_health_repairs_total{}": ["0x21 1x39", 0, 0] }],
  "damage without a repair": ["DamagedData DamageNotRepaired", damage],
  "no background check": ["DataNotVerified", { "coterie_health_scrub_passes_total{}": 9 }, 60],
  "a node that is not ready": ["NodeNotReady", { "coterie_cluster_ready{}": [1, 0, 1] }],
  "an old certificate for links": ["CertificateExpiring", { "coterie_transport_certificate_expiring{}": 1 }],
  "an old certificate for clients": ["CertificateExpiring", { "coterie_listener_certificate_expiring{}": 1 }],
  "an old token": ["TokenExpiring", { "coterie_tokens_expiring{}": 1 }],
  "one zone": ["DependsOnOneZone", { "coterie_cluster_zones_critical{}": 1 }],
  "a failing backup": ["BackupFailing", { "coterie_backup_failing{}": 1 }],
  "a full disk": ["DiskAlmostFull", { "coterie_disk_free_bytes{}": [100, 15, 100] }],
  "no room for a copy": ["DiskAlmostFull", { "coterie_disk_state_bytes{}": 300 }],
  "a full store": ["StoreAlmostFull", { "coterie_store_bytes{}": 90 }],
  "a full etcd server": [
    "StoreAlmostFull",
    {
      "coterie_store_bytes{}": "_",
      "etcd_mvcc_db_total_size_in_bytes{}": 9,
      "etcd_server_quota_backend_bytes{}": 10,
    },
  ],
  "full queues": ["QueuesAlmostFull", { "coterie_queue_used_bytes{}": 90 }],
  "a full queue": ["OneQueueAlmostFull", { "coterie_queue_fullest_ratio{}": 0.9 }],
  "a dead letter": ["NewDeadLetters", { "coterie_queue_died_total{}": "4x55 5x5" }],
  "a rate limit": ["", { [jobs("oldest_wait_seconds")]: "0+60x60" }],
  "an old job": ["JobsWaitTooLong", problem("backlog")],
  "a job that hangs": ["JobsWaitTooLong", problem("stuck")],
  "no workers": ["QueueWithoutWorkers", noAttempts],
  "expired jobs": ["JobsExpired", problem("expired")],
  "a lost worker": ["WorkerLost", problem("worker-lost", 'worker="w"')],
  "a stranded alarm": ["AlarmsStuck", problem("stranded", 'workflow="timer"')],
  "the retries of one job in a quiet queue": [
    "",
    { [jobs("failed_attempts_total")]: "0x39 1 2x1 3x3 4x7 5x5", [jobs("completed_total")]: 7 },
  ],
  "failing attempts": ["ManyAttemptsFail", { [jobs("failed_attempts_total")]: "0+50x60" }],
  "a failed run": ["RunsFailed", { [runs("failed")]: "2x55 3x5" }],
  "more failed runs than a node counts": ["RunsFailed", { [runs("failed")]: 1_000 }],
  "a blocked run": ["RunsStuck", { [runs("blocked")]: 1 }],
  "a stranded run": ["RunsStuck", { [runs("stranded")]: 1, ...problem("stranded", 'workflow="order"') }],
};

const alertsOf = (names) => (names === "" ? [] : names.split(" ").map((name) => `Coterie${name}`));

function unitTestOf([names, changes, stepMinutes = 1]) {
  const series = Object.entries({ ...healthy, ...changes }).flatMap(([name, given]) =>
    ["a", "b", "c"].map((node, i) => {
      const values = Array.isArray(given) ? given[i] : given;
      const labels = `instance="${node}",${name.includes("job=") ? "" : 'job="app",'}`;
      return {
        series: name.replace("{", `{${labels}`),
        values: typeof values === "number" ? `${values}x60` : values,
      };
    }),
  );
  const firing = {
    expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: `${60 * stepMinutes}m`,
    exp_samples: alertsOf(names).map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const interval = `${stepMinutes}m`;
  const tests = [{ interval, input_series: series, promql_expr_test: [firing] }];
  return { rule_files: [rules], evaluation_interval: interval, tests };
}

test("each alert rule has a case, a severity and advice", (t) => {
  const all = parse(readFileSync(rules, "utf8")).groups.flatMap((one) => one.rules);
  const fired = new Set(Object.values(cases).flatMap(([names]) => alertsOf(names)));
  t.deepEqual(all.map(({ alert }) => alert).sort(), [...fired].sort());
  for (const { alert, labels, annotations } of all)
    t.truthy(labels.severity && annotations.summary && annotations.description, alert);
});

needs(
  "promtool",
  hasPromtool,
  test,
)("in each case, exactly the expected alerts fire [slow]", async (t) => {
  const cwd = temporaryFolder(t);
  for (const [title, one] of Object.entries(cases))
    writeFileSync(join(cwd, title), JSON.stringify(unitTestOf(one)));
  const { stdout } = await promisify(execFile)("promtool", ["test", "rules", ...Object.keys(cases)], { cwd });
  t.is(stdout.match(/SUCCESS/g).length, Object.keys(cases).length);
});
