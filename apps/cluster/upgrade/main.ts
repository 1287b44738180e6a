// Upgrades a cluster from the last release one node at a time, and rolls it back, while clients write and read. At the end, the
// clients' history must be linearizable.
//
//   npm run nx -- upgrade @coterie/demo --from ../last [--secure] [--kill] [--seconds 5] [--clients 10]
//
// `--from` is a checkout of the last release. See tools/e2e/upgrades/README.md.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { table } from "@coterie/server/internal";
import { Command } from "commander";
import { judge, say } from "../chaos/run.ts";
import { upgrade } from "./upgrade.ts";

const options = new Command("upgrade")
  .requiredOption("--from <folder>", "a checkout of the last release")
  .option("--nodes <count>", "how many nodes", Number, 5)
  .option("--clients <count>", "how many clients", Number, 10)
  .option("--seconds <count>", "how long the clients work in each phase", Number, 5)
  .option("--secure", "with encrypted links", false)
  .option("--kill", "end the nodes by SIGKILL", false)
  .parse()
  .opts<{ from: string; nodes: number; clients: number; seconds: number; secure: boolean; kill: boolean }>();

const directory = await mkdtemp(join(tmpdir(), "coterie-upgrade-"));

const { history, counts, longestGapMs, failures } = await upgrade({
  ...options,
  from: resolve(options.from),
  directory,
  say,
});
const verdict = await judge(history, directory);
const head = [
  "answered",
  "reads without answer",
  "writes of unknown outcome",
  "longest time without an answer",
  "verdict",
];
const gap = `${Math.round(longestGapMs)} ms`;
console.log(table(head, [[counts.ok, counts.failed, counts.unknown, gap, verdict]]));
for (const failure of failures) console.log(`a node failed: ${failure}`);

if (verdict === "linearizable" && failures.length === 0) {
  await rm(directory, { recursive: true, force: true });
} else {
  console.log(`folders, logs and the history are kept in ${directory}`);
  process.exitCode = 1;
}
