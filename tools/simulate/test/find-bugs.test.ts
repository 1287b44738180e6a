// These tests bring their own bugs, so that rewording the product's source cannot fail them.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { listBugs } from "../src/bug-tables.ts";
import { findBugs } from "../src/find-bugs.ts";
import { findSuites } from "../src/suites.ts";

const folder = mkdtempSync(join(tmpdir(), "planted-"));
test.after.always(() => rmSync(folder, { recursive: true }));
const path = join(folder, "source.ts");
writeFileSync(path, "once twice twice");
const bug = { owner: "raft", name: "bug", path, find: "once", suite: "missing", isExpected: true };

async function find(bugs, untilMs?: number): Promise<string[]> {
  const lines: string[] = [];
  await findBugs(bugs, { from: 1, jobs: 1, untilMs }, ({ result, detail }) =>
    lines.push(`${result}: ${detail}`),
  );
  return lines;
}

test("outdated bugs are reported first, and no failure stops the run", async (t) => {
  const changes = [{}, { find: "never" }, { find: "twice", isExpected: false }, { path: `${path}x` }, {}];
  const lines = await find(changes.map((change) => ({ ...bug, ...change })));
  t.regex(lines[0], /^OUTDATED: "never" occurs 0 times in .*source\.ts, not once\. Update .*raft.simulation/);
  t.regex(lines[1], /^OUTDATED: "twice" occurs 2 times/);
  t.regex(lines[2], /^OUTDATED: .* does not exist/);
  for (const i of [3, 4]) t.regex(lines[i], /^BROKEN: there is no suite "missing"/);
});

test("a bug for which no time is left does not count as found", async (t) => {
  t.deepEqual(await find([bug], 0), ["OUT OF TIME: it was not tried"]);
});

test("each listed bug has a name of its own, and its suite exists [slow]", async (t) => {
  const [bugs, suites] = [await listBugs("all"), findSuites()];
  t.is(new Set(bugs.map(({ owner, name }) => `${owner} ${name}`)).size, bugs.length);
  for (const { suite } of bugs) if (suite !== undefined) t.true(suites.has(suite), suite);
  t.deepEqual([...new Set((await listBugs("jobs")).map(({ suite }) => suite))], ["jobs"]);
});
