// A week of an application that follows the manual. Nothing may raise an alarm, and each run must happen exactly once.
import { sleep } from "@coterie/host";
import { isShort } from "@coterie/test-support";
import test from "ava";
import { defineTask, defineWorkflow } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const days = isShort ? 1 : 7;
const monday = Date.parse("2027-01-04T00:00:00Z");
const utc = { timeZone: "UTC" };
const retries = { attemptsMax: 10, backoffMs: minute, backoffMsMax: 8 * hour };
const webhook = defineTask("webhook", retries);
const video = defineTask("video", { holdMsMax: 3 * hour });

/** The application's processes. They call `note` for each piece of work that has ended. */
function application(cluster, note) {
  const takes = (ms) => sleep(cluster.host.clock, ms);
  const hourNow = () => Math.floor((cluster.now - monday) / hour);
  const onboarding = defineWorkflow({
    recoveryMs: 10 * minute,
    async run(run) {
      const verify = ({ attempt }) => {
        if (attempt < 8) throw new Error("Status 502");
      };
      await run.step("verify", verify, retries);
      await run.sleep("trial", 6 * hour);
      await run.step("welcome", () => note("welcome", run.id));
    },
  });
  return {
    async startRelease(customers) {
      const process = cluster.instance();
      const tasks = await process.tasks();
      for (const name of ["invoice", "digest"])
        await tasks.work(name, ({ input }) => note(name, input, hourNow()));
      await tasks.work(webhook, ({ input, failures }) => {
        // The last attempt gives the receiver up. A job that fails permanently would need an operator.
        if (input.to === "dead" && failures + 1 < retries.attemptsMax) throw new Error("Status 502");
        note("webhook", input.to, input.event);
      });
      await tasks.work("sync", async ({ progress }) => {
        for (let i = 0; i < 11; i++) await takes(10 * minute).then(() => progress(i));
        note("sync", hourNow());
      });
      tasks.every("sync", "*/15 2-3 * * *", null, { ...utc, id: "main", overlap: "skip" });
      const invoices = new Map();
      const bill = (customer) =>
        invoices.set(
          customer,
          tasks.every("invoice", "0 3,9,15,21 * * *", customer, { ...utc, catchUp: "all" }),
        );
      for (const customer of customers) bill(customer);
      const objects = await process.objects({ onboarding });
      return {
        tasks,
        close: () => process.close(),
        async join(customer) {
          bill(customer);
          await tasks.every("digest", "0 18 * * *", customer, { ...utc, id: customer, stored: true }).stored;
          await objects.get("onboarding", customer).start();
        },
        async leave(customer) {
          invoices.get(customer)[Symbol.dispose]();
          await tasks.removeSchedule("digest", customer);
        },
      };
    },
    /** It runs only while videos are due. */
    async startEncoder() {
      const process = cluster.instance();
      await (await process.tasks()).work(video, ({ input }) =>
        takes(70 * minute).then(() => note("video", input)),
      );
      return process;
    },
  };
}

test("a healthy week has no alarm, and loses or repeats no run", async (t) => {
  t.timeout(15 * minute);
  const [done, expected, alarms] = [[], [], new Set()];
  const expect = (...words) => expected.push(words.join(" "));
  const alarm = (text) => alarms.add(text.replaceAll(/\d+/g, "N"));
  const onWarning = (text) => /Status 502/.test(text) || alarm(text);
  await using cluster = await testCluster({ now: monday, workWaitMs: 0, onWarning });
  const app = application(cluster, (...words) => void done.push(words.join(" ")));
  const customers = [];
  let release = await app.startRelease(customers);

  async function watchUntil(time) {
    while (cluster.now < time) {
      await cluster.advance(Math.min(5 * minute, time - cluster.now));
      for (const { text, isMinor } of await cluster.inspector.problems()) if (!isMinor) alarm(text);
    }
  }
  async function join(customer) {
    customers.push(customer);
    await release.join(customer);
    expect("welcome", customer);
  }

  for (const customer of ["ann", "bob"]) await join(customer);
  for (let today = 0; today < days; today++) {
    const until = (hours) => watchUntil(monday + today * day + hours * hour);
    const expectForAll = (name, hours) =>
      customers.map((customer) => expect(name, customer, 24 * today + hours));
    for (const to of ["dead", "alive"])
      for (const event of [`paid${today}`, `shipped${today}`]) {
        await release.tasks.add(webhook, { to, event }, { key: to });
        expect("webhook", to, event);
      }
    for (const name of [`talk${today}`, `demo${today}`]) {
      await release.tasks.add(video, name, { at: new Date(monday + today * day + 19 * hour) });
      expect("video", name);
    }
    expect("sync", 24 * today + 3);
    expectForAll("invoice", 3);

    await until(7);
    await release.leave(customers.shift());
    expectForAll("invoice", 9);
    await until(11);
    await join(`customer${today}`);

    // Both releases are up when invoices are due.
    await until(14.75);
    const old = release;
    release = await app.startRelease(customers);
    await until(15.25);
    await old.close();
    expectForAll("invoice", 15);
    expectForAll("digest", 18);

    await until(19);
    const encoder = await app.startEncoder();
    await until(21.5);
    await encoder.close();
    expectForAll("invoice", 21);
    await until(24);
  }
  t.deepEqual({ alarms: [...alarms], runs: done.sort() }, { alarms: [], runs: expected.sort() });
});
