import { ManualClock, temporaryFolder } from "@coterie/test-support";
import { createRpc, jsonCodec } from "@coterie/transport";
import test from "ava";
import { ChangeLog } from "../src/change-log.ts";
import { createHost, prometheusMetrics } from "../src/index.ts";

const hostOf = (t, more) =>
  createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: temporaryFolder(t), ...more });

function changeLog() {
  const [clock, lines] = [new ManualClock(), []];
  const log = new ChangeLog({ write: (_, text, fields) => lines.push({ text, ...fields }) }, clock);
  const tell = (group, event = "leader") => log.write(`${group} ${event}.`, { event, group });
  return { clock, lines, log, tell };
}

test("the same event of 1,000 groups takes a few lines, which count all groups", async (t) => {
  const { clock, lines, tell } = changeLog();
  for (let n = 0; n < 1_000; n++) {
    tell(`g${n}`);
    await clock.pass(n % 100 === 99 ? 300 : 0);
  }
  await clock.pass(5_000);
  t.deepEqual(
    lines.map(({ groups = 1 }) => groups),
    [1, 1, 1, 697, 300],
  );
  t.regex(lines.at(-1).text, /^g999 leader. 299 more groups .*: g700, .*g709, …$/);
  t.is(clock.alarms.size, 0);
});

test("a few groups lose no line, also if the host closes", (t) => {
  const { clock, lines, log, tell } = changeLog();
  for (const group of "abcdeaaa") tell(group);
  tell("f", "voters");
  t.is(lines.map(({ group }) => group).join(""), "abcaaaf");
  log[Symbol.dispose]();
  t.is(lines.map(({ group }) => group).join(""), "abcaaafde");
  t.is(clock.alarms.size, 0);
});

test("a group's last line is its latest change", async (t) => {
  const { clock, lines, tell } = changeLog();
  for (const group of "abcde") tell(group, "leader-lost");
  for (const group of "eabc") tell(group);
  await clock.pass(5_000);
  const last = (group) => lines.findLast((line) => line.group === group).event;
  t.deepEqual([..."ade"].map(last), ["leader", "leader-lost", "leader"]);
});

test("only a host with a logger reports changes", async (t) => {
  const lines = [];
  const note = (fields, text) => lines.push([text, fields]);
  await using quiet = await hostOf(t);
  await using host = await hostOf(t, { logger: { info: note, warn() {}, error() {} } });
  t.is(quiet.info, undefined);
  host.info("Changed.", { peer: "b" });
  t.deepEqual(lines, [["Changed.", { node: "a", peer: "b" }]]);
});

test("a host's scrape has its transport, syncs and calls, and host.metrics() no new key", async (t) => {
  await using host = await hostOf(t);
  const keys = Object.keys(host.metrics());
  const scraped = (series) =>
    Number(prometheusMetrics(host).split(`\ncoterie_${series} `)[1]?.split("\n")[0]);
  for (const key of keys) t.false(Number.isNaN(scraped(key)) && Number.isNaN(scraped(`${key}_total`)), key);
  t.notRegex(prometheusMetrics(host), /untyped|(?<!_total) counter$/m);

  const syncs = scraped("disk_sync_seconds_count");
  await using file = await host.disk.open("file", { create: true });
  await file.sync();
  t.is(scraped("disk_sync_seconds_count"), syncs + 1);

  const rpc = createRpc(host);
  const method = { name: "check", request: jsonCodec(), response: jsonCodec() };
  rpc.serve(method, (isFine) => isFine || Promise.reject(new Error("no")));
  await Promise.allSettled([true, true, false].map((isFine) => rpc.call("a", method, isFine)));
  t.is(scraped('rpc_calls_total{channel="rpc"}'), 3);
  t.is(scraped('rpc_failed_calls_total{channel="rpc"}'), 1);
  t.deepEqual(Object.keys(host.metrics()), keys);
  await rpc.close();
  t.notRegex(prometheusMetrics(host), /rpc_/);
});
