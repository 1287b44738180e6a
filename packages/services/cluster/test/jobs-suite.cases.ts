import { simulate } from "@coterie/simulation";
import { isShort } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/jobs.suite.ts";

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
  "superseded attempt did not succeed",
  "urgent job passed its key",
  "worker crashed in a job",
];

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
