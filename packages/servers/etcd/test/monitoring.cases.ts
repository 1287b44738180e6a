import test from "ava";
import { Health } from "../src/monitoring/health.ts";
import { LogSampler } from "../src/monitoring/log-sampler.ts";
import { PeerProbes } from "../src/monitoring/peer-probes.ts";
import { repeat } from "../src/repeat.ts";
import { compactRegularly } from "../src/service/kv/auto-compaction.ts";
import { Cluster } from "./support/cluster.ts";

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
  return { cluster, backend, state, pass };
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

test("a member that has lost its disk is not ready until it has its vote back", async (t) => {
  const { backend, state } = await start();
  const health = new Health(backend, { isLearner: false, awaitsVote: true });
  health.isStarted = true;
  state.lostDiskSeenBy = ["b"];
  for (const path of ["/health", "/readyz"]) {
    const { status, text } = await health.answer(path, new URLSearchParams());
    t.is(status, 503);
    t.regex(text, /no vote until it has caught up/);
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

test("each trouble of a member fails exactly the checks that it concerns", async (t) => {
  const fail = () => {
    throw new Error("no majority");
  };
  for (const [expected, cause] of [
    ["200 200 200", () => {}],
    ["503 200 503", ({ health }) => (health.isStarted = false)],
    ["200 200 503", ({ members }) => (members.isLearner = true)],
    ["200 200 503", ({ host }) => (host.health = { problems: ["the disk hangs"] })],
    ["503 503 503", ({ host }) => (host.failed = AbortSignal.abort())],
    [
      "503 200 503",
      ({ api }) => {
        api.read = async (_, { consistency }) => consistency ?? fail();
        api.log.barrier = fail;
      },
    ],
  ]) {
    const { backend } = await start();
    const members = { isLearner: false };
    const health = Object.assign(new Health(backend, members), { isStarted: true });
    cause({ health, members, ...backend });
    const answers = ["/health", "/livez", "/readyz"].map((path) =>
      health.answer(path, new URLSearchParams()),
    );
    t.is((await Promise.all(answers)).map(({ status }) => status).join(" "), expected, `${cause}`);
  }
});

test("a member counts as down after three missed probes, unless it has never responded or has left", async (t) => {
  const { cluster, backend } = await start();
  let [ids, responding, receive] = [["a", "b", "old"], ["b"], undefined];
  const responses = [];
  const channel = {
    receive: (listener) => (receive = listener),
    send(to, [isResponse, at]) {
      if (isResponse) responses.push([to, at]);
      else if (responding.includes(to)) receive(to, [true, at]);
    },
    [Symbol.dispose]: () => responses.push("closed"),
  };
  const probes = new PeerProbes({ ...backend.host, transport: { open: () => channel } }, () => ids);
  const downAfter = async (seconds) => {
    await cluster.run(seconds, 1_000);
    return ["a", "b", "old"].filter(probes.isDown).join();
  };
  t.is(await downAfter(5), "");
  responding = [];
  t.deepEqual([await downAfter(3), await downAfter(1)], ["", "b"]);
  responding = ["b"];
  t.is(await downAfter(1), "");
  responding = [];
  t.is(await downAfter(4), "b");
  ids = ["a"];
  t.deepEqual([await downAfter(1), probes.peers.size], ["", 0]);
  for (const isResponse of [true, false]) receive("b", [isResponse, 7]);
  probes[Symbol.dispose]();
  t.deepEqual([responses, cluster.timers.size], [[["b", 7], "closed"], 0]);
});

test("a regular task continues after a failure, never overlaps, and can be stopped while it runs", async (t) => {
  const { cluster, backend } = await start();
  const runs = [];
  const task = repeat(backend.host.clock, 100, () => new Promise((_, reject) => runs.push(reject)));
  await cluster.run(3, 100);
  runs[0](new Error("failed"));
  await cluster.run(3, 100);
  task[Symbol.dispose]();
  runs[1](new Error("failed"));
  await cluster.run(3, 100);
  t.deepEqual([runs.length, cluster.timers.size], [2, 0]);
});

test("a new leader compacts what was written before its election", async (t) => {
  const { backend, state, pass } = await start("b");
  using _ = compactRegularly(backend, { retentionMs: 10_000 });
  for (let i = 0; i < 15; i++) {
    await backend.store.put("a", "1");
    await pass(1_000);
  }
  state.leader = "a";
  await pass(1_000);
  t.is(backend.api.compacted, 7);
});
