import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { journalExtent, NodeHealth, reportRepair } from "../../src/monitoring/health.ts";

function scene(options) {
  const clock = new ManualClock(1_000_000);
  const [warnings, steps, start] = [[], [], clock.time];
  const health = new NodeHealth({ clock, warn: (text) => warnings.push(text), ...options });
  /** Adds a check that reads these numbers of bytes. */
  const add = (name, ...sizes) =>
    health.scrub(async function* () {
      for (const size of sizes) {
        steps.push(`${name} ${clock.time - start}`);
        if (size instanceof Error) throw size;
        yield size;
      }
    });
  return { clock, health, warnings, steps, add };
}
const slow = { bytesPerSecond: 1_000, intervalMs: 500 };

test("background checks keep to their rate, rest in proportion to a pass, and repeat until they are removed", async (t) => {
  const { clock, health, steps, add } = scene(slow);
  const [endA, endB] = [add("a", 2, 2, 1, 95), add("b", 1)];
  await clock.pass(2_599);
  t.deepEqual(steps.splice(0), ["a 500", "a 500", "a 500", "a 505", "b 600"]);
  t.like(health.metrics(), { scrubPasses: 1, scrubbedBytes: 101 });
  endA();
  await clock.pass(501);
  t.deepEqual(steps.splice(0), ["b 2600", "b 3100"]);
  endB();
  t.is(clock.alarms.size, 0);
  add("c", 1);
  await clock.pass(1_000);
  t.deepEqual(steps, ["c 3600", "c 4100"]);
});

test("a check that is removed during a pass ends there, and a new check gets only one series of passes", async (t) => {
  const { clock, steps, add } = scene(slow);
  const ends = [add("a", 10, 10), add("b", 10)];
  await clock.pass(505);
  for (const end of ends) end();
  add("c", 1);
  await clock.pass(1_100);
  t.deepEqual([steps, clock.alarms.size], [["a 500", "c 1005", "c 1505"], 1]);
});

test("verify hurries a pass that is under way, and then runs each check again from its start", async (t) => {
  const { clock, health, steps, add } = scene(slow);
  add("a", 10, 10);
  add("b", 10);
  await clock.pass(505);
  const verified = outcomeOf(health.verify());
  await clock.pass(0);
  t.deepEqual(steps.splice(0), ["a 500", "a 505", "b 505", "a 505", "a 505", "b 505"]);
  t.is(verified.is, "done");
  await clock.pass(600);
  t.deepEqual(steps, ["a 1005", "a 1015", "b 1025"], "later passes are slow again");
});

test("a check that fails is reported and does not stop the others, and an aborted pass does not count", async (t) => {
  const { clock, health, steps, warnings, add } = scene({ bytesPerSecond: 0 });
  add("a", new Error("no disk"));
  add("b", 1, 1);
  t.is(clock.alarms.size, 0);
  await health.verify();
  t.deepEqual([steps.length, warnings], [3, ["Stored data could not be verified: no disk"]]);
  await t.throwsAsync(health.verify(AbortSignal.abort(new Error("enough"))), { message: "enough" });
  t.deepEqual([steps.length, health.metrics().scrubPasses], [3, 1]);
});

test("problems last until they are removed, and reports go to a watcher instead of the warnings", (t) => {
  const { health, warnings } = scene();
  const [seen, told] = [[], []];
  const endListening = health.onProblem(() => seen.push(health.problems.length));
  const endFirst = health.impair("full");
  const endWatching = health.watch((...report) => told.push(report.join()));
  health.impair("full", { isDamage: true });
  health.damaged("bad");
  health.repaired("good");
  for (const end of [endFirst, endFirst, endWatching, endListening]) end();
  health.impair("slow");
  t.deepEqual(seen, [1, 2]);
  t.deepEqual(told, ["full,true", "bad,true", "good,false"]);
  for (const texts of [warnings, health.problems]) t.deepEqual(texts, ["full", "slow"]);
  t.like(health.metrics(), { problems: 2, damageFound: 2, repairs: 1 });
});

test("only the first start on a copied folder accepts journals as they are", (t) => {
  const { health } = scene();
  const hosts = [{ health, restoredAt: 5 }, { health, restoredAt: 4 }, { health }, { restoredAt: 5 }];
  t.deepEqual(
    hosts.map((host) => journalExtent({ epoch: 5, ...host })),
    ["reset", "check", "check", "none"],
  );
});

test("a repair from a mirror counts as damage and as a repair", (t) => {
  const { health } = scene();
  for (const one of [health, undefined]) reportRepair("a", one)("bad");
  t.like(health.metrics(), { problems: 0, damageFound: 1, repairs: 1 });
});

test("an aborted verify closes its check, and later passes keep to their rate", async (t) => {
  const { clock, health } = scene(slow);
  const [abort, steps] = [new AbortController(), []];
  health.scrub(async function* () {
    try {
      abort.abort(new RangeError());
      for (const _ of [1, 2]) yield steps.push("step") && 100;
    } finally {
      steps.push("closed");
    }
  });
  await t.throwsAsync(health.verify(abort.signal), { name: "RangeError" });
  await clock.pass(599);
  t.deepEqual(steps, ["step", "closed", "step"]);
});
