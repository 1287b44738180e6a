import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { memoryDisk } from "@coterie/storage";
import { ManualClock, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { ClusterOptionError, openCluster } from "../../src/index.ts";
import { HistoryTable, historyNamesMax } from "../../src/metrics/history-table.ts";
import { NodeMeter } from "../../src/metrics/node-meter.ts";
import { emptyJobSample } from "../../src/metrics/samples.ts";
import { FakeGroup } from "../support/fakes.ts";

const [minute, hour] = [60_000, 3_600_000];
const sum = (steps, pick) => steps.reduce((total, step) => total + pick(step), 0);

/** A machine on which a meter can be started again and again. */
class Machine {
  clock = new ManualClock();
  disk = memoryDisk();
  warnings = [];
  saves = 0;
  isFull = false;

  constructor() {
    this.clock.time = Date.UTC(2026, 2, 1);
    const rename = this.disk.rename.bind(this.disk);
    this.disk.rename = async (from, to) => {
      if (this.isFull) throw new Error("The disk is full.");
      this.saves++;
      await rename(from, to);
    };
  }

  async start() {
    this.crash = new AbortController();
    const { clock, disk } = this;
    const host = {
      id: "a",
      clock,
      disk,
      failed: this.crash.signal,
      warn: (text) => this.warnings.push(text),
    };
    this.meter = await NodeMeter.open(host, new Map([["cluster", new FakeGroup()]]), true);
    const timeJobs = (listener) => {
      this.jobs = listener;
      return { isCounting: true, loads: () => [], longWaits: () => [] };
    };
    this.meter.watch({ timeJobs });
    this.meter.start({ health: async () => [] }, true);
  }

  /** Completes one job in each minute. */
  async work(minutes, waitMs) {
    for (let i = 0; i < minutes; i++) {
      this.jobs.onStarted("mails", waitMs);
      this.jobs.onEnded("mails", true, 20);
      await this.clock.pass(minute);
    }
  }
}

test("history: a crash loses a few minutes, a stop loses nothing, and the time between is not seen", async (t) => {
  const machine = new Machine();
  await machine.start();
  await machine.work(60, 100);
  await machine.work(33, 4_000);
  machine.crash.abort();
  await machine.clock.pass(27 * minute);
  await machine.start();
  await machine.work(2, 100);
  await machine.meter.close();
  await machine.start();
  const completed = (period) => sum(machine.meter.history({ period }).steps, (step) => step.completed);
  t.deepEqual([completed("day"), completed("week")], [92, 92]);
  const { steps, queues } = machine.meter.history({ period: "week", queue: "mails" });
  t.deepEqual(
    steps.slice(-6).map(({ seenMs, wait }) => [seenMs / minute, wait.meanMs]),
    [
      [0, 0],
      [30, 100],
      [30, 100],
      [30, 4_000],
      [0, 0],
      [2, 100],
    ],
  );
  t.deepEqual(queues[0].longestWait, { ms: 4_000, at: Date.UTC(2026, 2, 1, 1) });
  t.is(
    sum(machine.meter.history({}).steps, ({ wait }) => Number(wait.maxMs === 4_000)),
    30,
    "the hour has lost nothing",
  );
  await machine.clock.pass(hour);
  t.deepEqual(machine.meter.history({}).queues, []);
  t.deepEqual(machine.warnings, []);
});

test("history: an idle node saves twice an hour, and a full disk causes one warning for each file", async (t) => {
  const machine = new Machine();
  await machine.start();
  await machine.meter.close();
  t.is(machine.saves, 0);
  await machine.start();
  await machine.clock.pass(hour);
  t.is(machine.saves, 2 * 3);
  machine.isFull = true;
  await machine.work(20, 100);
  t.is(machine.warnings.length, 3);
  machine.isFull = false;
  await machine.work(5, 100);
  machine.crash.abort();
  await machine.start();
  t.is(machine.meter.history({ period: "week" }).queues[0].completed, 25);
});

test("history: the largest table fits into its file, and a clock that is set back does no harm", (t) => {
  const table = new HistoryTable("week");
  const names = Array.from({ length: 200 }, (_, i) => `${i}`.padEnd(255, "€"));
  const jobs = new Map(names.map((name) => [name, { ...emptyJobSample(), completed: 1, backlog: 2 }]));
  const sample = { node: { seenMs: minute, writes: 0, writeSumMs: 0, writeMaxMs: 0 }, jobs };
  table.add(1_000 * hour, sample);
  table.add(999 * hour, sample);
  t.is(table.queues().length, historyNamesMax + 1);
  t.deepEqual(
    table
      .steps(undefined)
      .slice(-3)
      .map(({ completed, backlog }) => [completed, backlog]),
    [
      [200, 400],
      [0, 0],
      [200, 400],
    ],
  );
  t.true(table.encode().length < 2 ** 20);
  table.moveTo(hour);
  t.deepEqual(table.queues(), []);
});

// Serial, because a closing node waits only briefly for its history, and other tests would keep the event loop busy.
test.serial(
  "history: clients read it, their jobs count, and a damaged file does not stop the node [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    const completed = async (handle, period) =>
      (await handle.metricsHistory({ period })).queues.map((one) => [one.name, one.completed]);
    {
      await using node = await openCluster({ id: "a", directory });
      const server = createServer().on("upgrade", (...args) => node.upgrade(...args));
      await once(server.listen(0, "127.0.0.1"), "listening");
      t.teardown(() => server.close());
      const connect = async (...scopes) =>
        openCluster({
          url: `http://127.0.0.1:${server.address().port}`,
          token: (await node.tokens.create({ scopes })).token,
        });
      await using remote = await connect("cluster:read", "queues:read", "queues:write");
      const mails = await (await remote.queues()).open("mails");
      await mails.put(1);
      await (await mails.get()).acknowledge();
      t.deepEqual(await completed(remote, "day"), [["mails", 1]]);
      await t.throwsAsync(remote.metricsHistory({ period: "year" }), {
        instanceOf: ClusterOptionError,
        message: /not year/,
      });
      await using stranger = await connect("cluster:read");
      await t.throwsAsync(stranger.metricsHistory(), { name: "AccessDeniedError" });
      await using local = await openCluster({ directory });
      t.regex(local.prometheus(), /^coterie_jobs_run_seconds_count\{queue="mails"\} 1$/m);
    }
    t.deepEqual(readdirSync(join(directory, "history")).sort(), ["day", "hour", "week"]);
    writeFileSync(join(directory, "history/day"), "damaged");
    await using node = await openCluster({ id: "a", directory });
    await node.queues();
    t.deepEqual([await completed(node, "week"), await completed(node, "day")], [[["mails", 1]], []]);
  },
);
