import test from "ava";
import { leastLoaded } from "../../src/index.ts";
import { start } from "../support/small-world.ts";
import { throughClients } from "../support/through-clients.ts";

test("a task for a date starts then, and holds back no other task with its key", async (t) => {
  const { world, ask } = await start();
  const done = [];
  await ask(async ({ host: { clock }, tasks }) => {
    const began = clock.wall();
    const inSeconds = (seconds) => new Date(began + seconds * 1_000);
    await tasks.add("mail", "at", { key: "ann", at: inSeconds(4) });
    await tasks.addAll([{ name: "mail", input: "delay", key: "ann", delayMs: 2_000 }]);
    await tasks.reschedule(await tasks.add("mail", "moved", { key: "ann" }), inSeconds(3));
    await tasks.reschedule(await tasks.add("mail", "overdue", { at: inSeconds(9) }), inSeconds(-1));
    await tasks.add("mail", "now", { key: "ann" });
    await tasks.work(
      "mail",
      ({ input }) => void done.push([input, Math.round((clock.wall() - began) / 1_000)]),
    );
  });
  await world.runFor(6_000);
  t.deepEqual(done, Object.entries({ overdue: 0, now: 0, delay: 2, moved: 3, at: 4 }));
  await t.throwsAsync(
    ask(({ tasks }) => tasks.reschedule(1, new Date(Number.NaN))),
    { name: "OptionError" },
  );
});

test("ageing lets a task with a low priority overtake newer tasks", async (t) => {
  const { world, ask, sleep } = await start();
  const done = [];
  await ask(async ({ host, tasks }) => {
    await tasks.configure("job", { ageingMs: 1_000 });
    await tasks.add("job", "old");
    await sleep(host, 3_000);
    for (const priority of [2, 5]) await tasks.add("job", priority, { priority });
    await tasks.work("job", ({ input }) => void done.push(input));
  });
  await world.runFor(500);
  t.deepEqual(done, [5, "old", 2]);
});

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
})) {
  test(`${how}: limits hold over all processes`, async (t) => {
    const { world, ids, ask, sleep } = await start(options, 2);
    let [running, most] = [0, 0];
    const starts = [];
    await ask(({ tasks }) => tasks.configure("job", { concurrencyMax: 2, rateMax: 3 }));
    for (const id of ids)
      await ask(({ host, tasks }) => {
        const handler = async () => {
          starts.push(world.now);
          most = Math.max(most, ++running);
          await sleep(host, 100);
          running--;
        };
        return tasks.work("job", handler, { concurrency: 5 });
      }, id);
    await ask(({ tasks }) => tasks.addAll(Array(9).fill({ name: "job" })));
    t.true(await world.until(() => starts.length === 9, 10_000));
    t.is(most, 2);
    t.true(starts.slice(3).every((at, i) => at - starts[i] > 950));
  });
}

test("a task behind a hung handler is delivered repeatedly, but uses up no attempts", async (t) => {
  const { world, ask, sleep, warnings } = await start();
  const started = [];
  const slow = await ask(async ({ host, tasks }) => {
    await tasks.configure("job", { holdMsMax: 500, backoffMs: 100, attemptsMax: 2 });
    await tasks.work("job", async ({ input, attempt }) => {
      started.push([input, attempt]);
      if (input === "slow") await sleep(host, 4_000);
    });
    return (await tasks.addAll(["slow", "quick"].map((input) => ({ name: "job", input }))))[0].id;
  });
  await world.runFor(10_000);
  // A client's release is urgent. If it overtakes the end of its consumer, the job is delivered once more.
  t.regex(started.join(" "), throughClients.isOn ? /^slow,1 slow,2 quick,[345]$/ : /^slow,1 slow,2 quick,3$/);
  t.like(await ask(({ tasks }) => tasks.counts("job")), { waiting: 0, delayed: 0, failed: 1 });
  t.like(await ask(({ tasks }) => tasks.get(slow)), { status: "failed", error: "held for too long" });
  t.regex(warnings[0], /exceeded holdMsMax.*Its signal has been aborted/);
});

test("an id that is a string is quoted in the error", async (t) => {
  const { ask } = await start();
  await t.throwsAsync(
    ask(({ tasks }) => tasks.get("1")),
    { name: "OptionError", message: /not "1"\./ },
  );
});
