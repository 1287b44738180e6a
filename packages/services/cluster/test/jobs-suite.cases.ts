import { simulate } from "@coterie/simulation";
import { isShort } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/jobs.suite.ts";

const situations = [
  "caller crashed",
  "cancelled by own id",
  "changed limit reached",
  "cleanup waited for a late effect",
  "free id used again",
  "id was still taken",
  "jitter shortened a backoff",
  "job and run both retried",
  "job failed without a retry",
  "job retried after its cleanup",
  "leader crashed",
  "limit of a key reached",
  "limit of a name reached",
  "longest wait ended a debounce",
  "names competed for a slot",
  "postponed job let its key go on",
  "replaced job kept its turn",
  "result cancelled",
  "result completed",
  "result failed",
  "retried job continued its run",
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
  // The first three seeds suffice, unless a change of timing leads them past a situation.
  for (const seed of [7, 11, 18, 1, 5, 10, 19, 29]) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
    for (const situation of report.faults.keys()) missing.delete(situation);
    if (missing.size === 0 || !report.ok || isShort) break;
  }
  if (!isShort) t.deepEqual([...missing], []);
});
