import { simulate, World } from "@coterie/simulation";
import { isShort } from "@coterie/test-support";
import test from "ava";
import type { Process } from "../../simulation/jobs/application.ts";
import { Hindrances } from "../../simulation/jobs/hindrances.ts";
import { suite } from "../../simulation/jobs.suite.ts";

const situations = [
  "caller crashed",
  "canary stopped",
  "cancelled by own id",
  "changed limit reached",
  "cleanup waited for a late effect",
  "crash in an overlap",
  "delayed job moved",
  "deployment completed",
  "free id used again",
  "id was still taken",
  "jitter shortened a backoff",
  "job and run both retried",
  "job failed without a retry",
  "job ran under its other name",
  "job retried after its cleanup",
  "leader crashed",
  "limit of a key reached",
  "limit of a name reached",
  "longest wait ended a debounce",
  "names competed for a slot",
  "old run ended in the new release",
  "old worker refused a new input",
  "postponed job let its key go on",
  "process closed for a deployment",
  "replaced job kept its turn",
  "result cancelled",
  "result completed",
  "result failed",
  "retried job continued its run",
  "rollback completed",
  "run cancelled",
  "run completed",
  "run crashed in a cancellation or retry",
  "run failed",
  "shared limit reached",
  "start before the faults",
  "superseded attempt did not succeed",
  "urgent job passed its key",
  "worker crashed in a job",
];

test("in the suite jobs, a follower that takes no part excuses nothing", async (t) => {
  const causeAfter = async (...crashed: string[]): Promise<string | undefined> => {
    const queues = { log: { status: () => ({ leader: "n1" }) } } as Process["queues"];
    using world = new World<Process>({
      seed: 1,
      nodes: 6,
      start: (host) => (host.id === "n6" ? { host, gateway: "n2" } : { host, queues }),
    });
    const hindrances = new Hindrances(world, world.ids.slice(0, 5));
    await world.run(100);
    for (const id of crashed) world.crash(id);
    await world.run(200);
    return hindrances.find(["n6"], 0, 200);
  };
  t.is(await causeAfter("n3", "n4"), undefined);
  t.is(await causeAfter("n3", "n4", "n5"), "majority");
  t.is(await causeAfter("n1"), "leader");
  t.is(await causeAfter("n2"), "gateway");
  t.is(await causeAfter("n6"), "process");
});

test("jobs and workflows keep their rules in worlds that reach every rare situation", async (t) => {
  const missing = new Set(situations);
  // The first four seeds suffice, unless a change of timing leads them past a situation.
  for (const seed of [20, 11, 18, 21, 7, 10, 19, 22, 24]) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
    for (const situation of report.faults.keys()) missing.delete(situation);
    if (missing.size === 0 || !report.ok || isShort) break;
  }
  if (!isShort) t.deepEqual([...missing], []);
});
