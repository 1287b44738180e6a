import test from "ava";
import { oldestRuns } from "../../src/workflows/search/oldest-runs.ts";
import { entriesOf, statuses } from "../../src/workflows/search/run-index.ts";

for (const [name, timeOf] of Object.entries({ even: (i) => 7 * i, equal: () => 5, uneven: (i) => i ** 3 }))
  test(`the index gives each finished run once, oldest first, with ${name} times`, async (t) => {
    const runs = Array.from({ length: 3_000 }, (_, i) => ({
      id: `${i}`,
      status: statuses[i % 5],
      startedAt: timeOf(i),
      open: [],
    }));
    const keys = runs.flatMap((run) => entriesOf("$", "order", run.id, run)).sort();
    const range = async ({ from, to }, { limit }) => {
      const all = keys.filter((key) => key >= from && key < to);
      return { entries: all.slice(0, limit).map((key) => ({ key })), rest: all.length > limit ? {} : null };
    };
    const found = [];
    for (const some of [["completed", "cancelled"], ["failed"]])
      found.push(
        ...(await Array.fromAsync(oldestRuns({ store: { range }, prefix: "$" }, ["order"], some, {}))),
      );
    const finished = runs
      .filter((_, i) => i % 5 > 1)
      .sort((a, b) => Number(a.status === "failed") - Number(b.status === "failed"));
    t.is(new Set(found.map(({ id }) => id)).size, finished.length);
    t.is(found.map(({ startedAt }) => startedAt).join(), finished.map(({ startedAt }) => startedAt).join());
  });
