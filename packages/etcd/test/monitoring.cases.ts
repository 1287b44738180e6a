import test from "ava";
import { Health } from "../src/monitoring/health.ts";
import { LogSampler } from "../src/monitoring/log-sampler.ts";
import { compactRegularly } from "../src/service/auto-compaction.ts";
import { Cluster } from "./cluster.ts";

async function start(leader = "a") {
  const cluster = new Cluster();
  const state = { leader };
  cluster.consensus = { status: () => state };
  const { backend } = await cluster.server("a");
  const pass = async (ms, times = 1) => {
    for (let i = 0; i < times; i++) {
      cluster.pass(ms);
      await new Promise(setImmediate);
    }
  };
  return { backend, state, pass };
}

test("without a leader, a member is alive but not ready", async (t) => {
  const { backend } = await start(null);
  const health = new Health(backend, { isLearner: false });
  health.isStarted = true;
  const ask = (path, query) => health.answer(path, new URLSearchParams(query));
  t.like(await ask("/health"), { status: 503, text: '{"health":"false","reason":"RAFT NO LEADER"}' });
  const answers = [ask("/health", "serializable=true"), ask("/livez"), ask("/readyz")];
  t.deepEqual(
    (await Promise.all(answers)).map(({ status }) => status),
    [200, 200, 503],
  );
});

test("a member that has lost its disk is not ready, and names the remedy", async (t) => {
  const { backend, state } = await start();
  const health = new Health(backend, { isLearner: false });
  health.isStarted = true;
  state.lostDiskSeenBy = ["b"];
  for (const path of ["/health", "/readyz"]) {
    const { status, text } = await health.answer(path, new URLSearchParams());
    t.is(status, 503);
    t.regex(text, /member remove, then member add/);
  }
});

test("one slow sync among quick ones shows in the buckets", (t) => {
  let now = {};
  const api = { log: { metrics: () => now }, status: () => ({ leader: "a" }) };
  using sampler = new LogSampler({ api, host: { clock: { now: () => 0, wake: () => () => {} } } });
  now = { disk_sync_ms_now: 600 };
  sampler.sample();
  now = { disk_syncs_total: 51, disk_sync_ms_total: 690 };
  sampler.sample();
  const lines = sampler.syncSeconds.lines("s", "");
  for (const line of ['{le="0.002"} 50', '{le="0.512"} 50', '{le="1.024"} 51'])
    t.true(lines.includes(`s_bucket${line}`), line);
});

test("only the leader compacts, and it keeps the history that the option names", async (t) => {
  const { backend, state, pass } = await start();
  const put = () => backend.store.put("a", "1");
  const byTime = compactRegularly(backend, { retentionMs: 10_000 });
  await put();
  await pass(1_000, 10);
  await put();
  t.is(backend.api.compacted, 1);
  await pass(1_000, 10);
  t.is(backend.api.compacted, 2);
  byTime[Symbol.dispose]();
  using _ = compactRegularly(backend, { revisions: 2 });
  for (let i = 0; i < 4; i++) await put();
  state.leader = "b";
  await pass(300_000);
  t.is(backend.api.compacted, 2);
  state.leader = "a";
  await pass(300_000);
  t.deepEqual([backend.api.compacted, backend.api.revision], [5, 7]);
});
