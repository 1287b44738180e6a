import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { JobTotals, queueNamesMax } from "../../src/metrics/job-totals.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { began, founders, Nodes, sleep } from "../support/nodes.ts";

/** The values of a node's series, by their names without `coterie_`. */
function seriesOf(nodes, id) {
  const lines = nodes.world
    .node(id)
    .prometheus()
    .matchAll(/^coterie_(.*) (\S+)$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name, Number(value)]));
}

/** The job metrics of one queue, rounded to whole seconds. */
function jobsOf(nodes, id, queue = "mails") {
  const own = Object.entries(seriesOf(nodes, id)).filter(([name]) => name.endsWith(`{queue="${queue}"}`));
  return Object.fromEntries(own.map(([name, value]) => [/^jobs_(\w+)/.exec(name)[1], Math.round(value)]));
}

const onMails = (nodes, id, act) =>
  nodes.ask(id, async (cluster) => {
    await act(await (await cluster.queues()).open("mails", { attemptsMax: 2 }), (ms) => sleep(cluster, ms));
    await sleep(cluster, 200);
  });

test("job metrics: every node measures all attempts, and a restarted node does not count them again [slow]", async (t) => {
  const nodes = await began("job metrics");
  await onMails(nodes, "a", async (mails, pause) => {
    await mails.put("delayed", { delayMs: 30_000 });
    await mails.put("plain");
    await pause(10_000);
    await mails.put("urgent", { priority: 5 });
    await pause(10_000);
  });
  for (const id of founders)
    t.like(jobsOf(nodes, id), { ready: 2, delayed: 1, oldest_wait_seconds: 20, workers: 0, paused: 0 });

  await onMails(nodes, "b", async (mails, pause) => {
    const [urgent, plain] = [await mails.get(), await mails.get()];
    await pause(3_000);
    await urgent.acknowledge();
    await plain.acknowledge();
    await pause(11_500);
  });
  const done = { completed_total: 2, wait_seconds_sum: 30, run_seconds_sum: 6 };
  for (const id of founders)
    t.like(jobsOf(nodes, id), { ...done, ready: 1, oldest_wait_seconds: 5 }, "a delay is no waiting time");

  await onMails(nodes, "c", async (mails) => {
    await (await mails.get()).reject({ retryAfterMs: 60_000 });
    await (await mails.get({ timeoutMs: 100_000 })).reject();
  });
  const failed = { failed_attempts_total: 2, failed_total: 1, ready: 0, oldest_wait_seconds: 0 };
  for (const id of founders) {
    t.like(jobsOf(nodes, id), { ...failed, wait_seconds_count: 4, run_seconds_count: 4 });
    t.true(jobsOf(nodes, id).wait_seconds_sum < 40, "nor is the pause before a retry");
    t.deepEqual(jobsOf(nodes, id, "mails.dead"), {});
  }

  nodes.world.crash("c");
  await nodes.start("c");
  await nodes.up("c");
  await onMails(nodes, "c", async (mails) => {
    await mails.put("later");
    await (await mails.get()).acknowledge();
  });
  t.like(
    seriesOf(nodes, "c"),
    { queue_acknowledged_total: 3, 'raft_snapshot_index{group="queues"}': 0 },
    "c has replayed",
  );
  t.deepEqual([jobsOf(nodes, "a").completed_total, jobsOf(nodes, "c").completed_total], [3, 1]);

  await onMails(nodes, "b", (mails) => mails.put("lost").then(() => mails.get()));
  t.like(jobsOf(nodes, "a"), { running: 1 });
  nodes.world.crash("b");
  await nodes.ask("a", (cluster) => sleep(cluster, 60_000));
  t.like(jobsOf(nodes, "a"), { failed_attempts_total: 3, run_seconds_count: 5, ready: 1 });

  nodes.world.crash("c");
  await nodes.ask("a", (cluster) => sleep(cluster, 10_000));
  t.like(
    jobsOf(nodes, "a"),
    { completed_total: 3, ready: undefined },
    "without a leader, the backlog is unknown",
  );
});

test("job metrics: a lost worker is a problem until it returns, and a token sees only its own queues [slow]", async (t) => {
  const nodes = await began("lost worker");
  const namesIn = ({ problems = [] }) => problems.map(({ kind, name }) => `${kind} ${name}`);
  await onMails(nodes, "b", (mails) => mails.put("lost").then(() => mails.get()));
  nodes.world.crash("b");
  await nodes.ask("a", (cluster) => sleep(cluster, 100_000));
  const all = ["no-worker mails", "worker-lost b"];
  for (const id of ["a", "c"]) t.deepEqual(namesIn(nodes.world.node(id).status()), all);
  t.is(seriesOf(nodes, "a")['work_problem{kind="worker-lost",worker="b"}'], 1);

  const seenWith = (name) =>
    nodes.ask("a", async ({ host: { clock, random }, gateway, tokens, tokenKeeper }) => {
      const { token } = await tokens.create({ name, scopes: ["cluster:read", `queues:read:${name}`] });
      const [near, far] = carrierPair(clock);
      gateway.gateway.accept(far, await tokenKeeper.accessOf(hashOf(token)));
      const link = new Link({ clock, random: random.fork(name), dial: async () => near });
      return namesIn((await link.call("cluster.status", null, {})).view.status);
    });
  t.deepEqual([await seenWith("mails"), await seenWith("other")], [all, ["worker-lost b"]]);

  await nodes.start("b");
  await nodes.up("b");
  await onMails(nodes, "b", (mails, pause) => mails.get().then(() => pause(11_000)));
  for (const id of founders) t.deepEqual(namesIn(nodes.world.node(id).status()), []);
});

test("job metrics: names are escaped and bounded, and a removed queue frees its name [slow]", async (t) => {
  const nodes = new Nodes("names", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  const odd = 'say "hi"\\\n';
  const names = [odd, ...Array.from({ length: queueNamesMax + 1 }, (_, i) => `q${i}`)];
  await nodes.ask("a", async (cluster) => {
    const queues = await cluster.queues();
    for (const name of names) await (await queues.open(name)).put(1);
  });
  const backlogs = () =>
    Object.entries(seriesOf(nodes, "a")).filter(([name]) => name.startsWith("jobs_ready{"));
  t.is(backlogs().length, queueNamesMax + 1);
  t.is(jobsOf(nodes, "a", String.raw`say \"hi\"\\\n`).ready, 1);
  t.is(jobsOf(nodes, "a", "(other)").ready, 2);
  t.like(new JobTotals().measure([{ name: "half \ud800" }]), [{ name: "(other)" }]);

  await nodes.ask("a", async (cluster) => {
    const first = await (await cluster.queues()).open("q0");
    await first.purge();
    await first.remove();
    await sleep(cluster, 120_000);
  });
  t.deepEqual(jobsOf(nodes, "a", "q0"), {});
  t.is(jobsOf(nodes, "a", `q${queueNamesMax - 1}`).ready, 1);
  t.is(backlogs().length, queueNamesMax + 1);
});

test("job metrics: a write that times out counts as slow, and time without a majority is not seen [slow]", async (t) => {
  const nodes = await began("slow writes");
  const slow = () => {
    const series = seriesOf(nodes, "a");
    const name = "write_duration_seconds";
    return series[`${name}_count{group="store"}`] - series[`${name}_bucket{group="store",le="2.5"}`];
  };
  await nodes.ask("a", (cluster) => cluster.store().then(() => sleep(cluster, 180_000)));
  t.is(slow(), 0);
  for (const id of ["b", "c"]) nodes.world.crash(id);
  await t.throwsAsync(
    nodes.ask("a", async (cluster) => (await cluster.store()).put("k", "v", { timeoutMs: 3_000 })),
  );
  t.true(slow() > 0);
  await nodes.ask("a", (cluster) => sleep(cluster, 240_000));
  t.is(seriesOf(nodes, "a")['group_has_leader{group="cluster"}'], 0);
  const { steps } = await nodes.ask("a", (cluster) => cluster.metricsHistory());
  t.regex(steps.map(({ seenMs }) => (seenMs > 0 ? "x" : ".")).join(""), /^\.+x{4,5}\.{3,4}$/);
  t.true(steps.some(({ write }) => write.maxMs >= 2_500));
});
