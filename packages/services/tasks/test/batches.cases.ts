// More tasks than a page or a warning holds, and reports that arrive while an earlier one is on its way.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { sleep } from "@coterie/simulation/test/waiting";
import { idle, ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { addedTasksOf, flowsOf } from "../src/adding/flows.ts";
import { ProgressReports } from "../src/progress.ts";
import { ScheduleRecords } from "../src/schedules/records/records.ts";
import { UnservedTasks } from "../src/working/unserved.ts";
import { run } from "./support/outside-world.ts";

test("cancel finds a task that is moved at any moment of the call", async (t) => {
  const outcomes = new Set();
  for (let afterMs = 0; afterMs < 12; afterMs += 3) {
    const { isCancelled, left } = await run(async ({ host, tasks, queues }) => {
      await queues.open("elsewhere");
      const id = await tasks.add("job", 1);
      // This call is sent before the deletion, or after it.
      const moved = sleep(host, afterMs / 4).then(() => queues.existing("job").move([id], "elsewhere"));
      const isCancelled = await tasks.cancel(id);
      outcomes.add((await moved).length);
      return { isCancelled, left: await queues.inspect(id) };
    });
    t.deepEqual([isCancelled, left], [true, null]);
  }
  t.true(outcomes.has(1));
});

test("the last run of a schedule is found among several pages of records, and older ones are deleted", async (t) => {
  const seen = await run(async ({ host, queues }) => {
    const records = new ScheduleRecords(host.clock, queues);
    const queue = await queues.open("coterie.last-runs", { deadLetters: null });
    await queue.putAll(Array.from({ length: 1_100 }, (_, at) => ({ schedule: "many", at })));
    for (const at of [1, 2]) await records.recordRun({ schedule: "few", at });
    // A read that has begun may lack the latest record, so later callers must not share it.
    const early = records.lastRunOf("many");
    await records.recordRun({ schedule: "few", at: 3 });
    const latest = await Promise.all([early, records.lastRunOf("few"), records.lastRunOf("none")]);
    await sleep(host, 500);
    return [latest.map((record) => record?.at), (await queue.list()).messages.map(({ body }) => body.at)];
  });
  t.deepEqual(seen, [
    [1_099, 3, undefined],
    [1_099, 3],
  ]);
});

test("progress is sent one report at a time, in order, and the latest report is never left behind", async (t) => {
  const situations = new Situations("during a send", "during a pause", "after a failed send");
  await forEachSeed(30, async ({ pick, isLikely }) => {
    const clock = new ManualClock();
    const sent = [];
    let [running, most, hasFailed] = [0, 0, false];
    const reports = new ProgressReports(
      clock,
      async ({ number }) => {
        sent.push(number);
        most = Math.max(most, ++running);
        await new Promise((resolve) => clock.wake(clock.now() + 5, resolve));
        running--;
        hasFailed = isLikely(0.3);
        if (hasFailed) throw new Error("full");
      },
      { pauseMs: 0, onInvalid() {} },
    );
    for (let number = 1; number <= 6; number++) {
      situations.reach("during a send", running > 0);
      situations.reach("during a pause", running === 0 && clock.alarms.size > 0);
      situations.reach("after a failed send", hasFailed);
      reports.add({ number, text: "x".repeat(pick([0, 2_000])) });
      await clock.pass(pick([0, 3, 10, 50]));
    }
    await clock.pass(100);
    reports.flush();
    reports.add({ number: 7 });
    await clock.pass(100);
    deepEqual([most, sent.at(-1)], [1, 6]);
    ok(sent.every((number, i) => i === 0 || number > sent[i - 1]));
    equal(clock.alarms.size, 0);
  });
  t.deepEqual(situations.missed, []);
});

test("a warning names ten unserved names, and a name that was served in between is reported again", async (t) => {
  const [clock, warnings] = [new ManualClock(), []];
  const [listeners, gauges] = [[], []];
  const host = { clock, warn: (text) => warnings.push(text), measure: (_, read) => void gauges.push(read) };
  const existing = (name) => ({ peek: async () => [{ body: name === "plain" ? 1 : { input: 1 } }] });
  using _ = new UnservedTasks(host, { existing, onUnserved: (listener) => void listeners.push(listener) });
  const wait = async (ms, names) => {
    clock.time += ms;
    listeners[0](new Map([...names, "plain"].map((name) => [name, 2])));
    await idle();
    t.deepEqual(gauges[0](), { unserved: 2 * names.length });
    return warnings.splice(0).map((text) => /Jobs of (.*) are waiting/.exec(text)[1].replace(/[", ]/g, ""));
  };
  t.deepEqual(await wait(0, "abcdefghij"), ["abcdefghij"]);
  t.deepEqual(await wait(59_999, "ak"), []);
  t.deepEqual(await wait(1, "ak"), ["k"]);
  t.deepEqual(await wait(60_000, "abcdefghijlmn"), ["bcdefghijland2morenames"]);
});

test("one call takes 10,000 tasks and 1,000 levels, but no more", (t) => {
  const task = { name: "job" };
  const wide = (count) => [{ ...task, children: Array(count - 2).fill(task) }, task];
  const deep = (levels) => (levels === 0 ? [] : [{ ...task, children: deep(levels - 1) }]);
  const added = addedTasksOf(flowsOf(wide(10_000)).flows, Array(10_000).keys());
  t.deepEqual([added[0].id, added[0].children.at(-1).id, added[1].id], [0, 9_998, 9_999]);
  t.notThrows(() => flowsOf(deep(1_000)));
  for (const tasks of [wide(10_001), deep(1_001)]) t.throws(() => flowsOf(tasks), { name: "OptionError" });
});
