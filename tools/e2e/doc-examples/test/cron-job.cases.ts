import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { blocksOf } from "../src/blocks.ts";
import { openGuide, stopsCleanly, type Terminal } from "./guide.ts";

const runsOf = (...nodes: Terminal[]) =>
  nodes.flatMap(({ output }) => output.match(/(?<=runs the report for )\S+(?=\n)/g) ?? []);

test("cron job: each run is on one node, and the others take over from a killed node", async (t) => {
  const guide = await openGuide(t, "docs/services/three-machines.md", ["7201", "7202", "7203"]);
  const program = blocksOf("docs/guides/cron-job.md").find(({ file }) => file === "cron.mjs")!;
  await writeFile(join(guide.folder, "cron.mjs"), program.code);
  const nodes = guide
    .commands(/ server\.mjs$/)
    .map((line) => guide.run(line.replace("server.mjs", "cron.mjs")));
  t.is(nodes.length, 3);
  await Promise.all(nodes.map((node) => node.prints("is ready")));
  const killed = await guide.until(() => nodes.find((node) => runsOf(node).length > 0));
  await killed.stop("SIGKILL");
  const killedAt = new Date().toISOString();

  const others = nodes.filter((node) => node !== killed);
  await guide.until(() => runsOf(...others).filter((time) => time > killedAt).length >= 2);
  // Only the last run of the killed node may be repeated: it may not have been recorded as complete.
  const runs = [...runsOf(killed).slice(0, -1), ...runsOf(...others)];
  t.deepEqual(runs, [...new Set(runs)]);
  await stopsCleanly(t, others[0]!);
});
