// npm run nx -- disks @coterie/cluster [--gigabytes 10] [--rounds 3] [--verbose]
//
// Three nodes with default settings, disks of 1 GiB and a bad bucket take many writes. Each round also fills and empties the
// cluster. No node may stop, and a restore must pass the audit. The disks are mounted, which needs Linux and root.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePort } from "@coterie/test-support";
import { Load } from "../load.ts";
import { SoakNode, thisMachine } from "../soak-node.ts";
import { serveBadBucket } from "./bucket.ts";
import type { Calls } from "./program.ts";

const { values } = parseArgs({
  options: {
    gigabytes: { type: "string", default: "10" },
    rounds: { type: "string", default: "3" },
    verbose: { type: "boolean" },
  },
});
const say = (text: string): void => console.log(`${process.uptime().toFixed(1).padStart(6)} s ${text}`);
const diskBytes = 2 ** 30;
const fillerBytes = 100_000;
const rounds = Number(values.rounds);

const folder = mkdtempSync(join(tmpdir(), "coterie-disks-"));
const program = join(import.meta.dirname, "program.ts");
const nodeOf = (id: string): SoakNode<Calls> =>
  new SoakNode(id, thisMachine, folder, values.verbose ? say : () => {}, program);
const [nodes, restored] = [["app-0", "app-1", "app-2"].map(nodeOf), nodeOf("restored")];
const mounted: SoakNode<Calls>[] = [];
const problems: string[] = [];
mkdirSync(join(folder, "bucket"));
const backup = {
  COTERIE_BACKUP_URL: "s3://backups/shop",
  COTERIE_BACKUP_KEY: randomBytes(32).toString("hex"),
  COTERIE_RESTORE: "auto",
  AWS_ENDPOINT_URL_S3: await serveBadBucket(join(folder, "bucket")),
  AWS_ACCESS_KEY_ID: "trial",
  AWS_SECRET_ACCESS_KEY: "trial",
  AWS_SESSION_TOKEN: undefined,
};

let usedMax = 0;
const meter = setInterval(() => {
  for (const { bavail, bsize } of mounted.map(({ directory }) => statfsSync(directory)))
    usedMax = Math.max(usedMax, diskBytes - bavail * bsize);
}, 100);

function report(text: string): void {
  say(`${text}; the fullest disk had ${Math.round(usedMax / 2 ** 20)} MiB`);
  usedMax = 0;
}

function start(node: SoakNode<Calls>, settings: Record<string, string> = {}): Promise<void> {
  mkdirSync(node.directory);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${diskBytes},mode=700`, "tmpfs", node.directory]);
  mounted.push(node);
  return node.start("", { ...backup, ...settings });
}

async function round(number: number): Promise<void> {
  const bytes = (Number(values.gigabytes) * 1e9) / rounds;
  const errors = await Promise.all(nodes.map((node) => node.call("churn", bytes / nodes.length)));
  problems.push(...new Set(errors.flat()));
  report(`round ${number}: ${(bytes / 1e9).toFixed(1)} GB written, with ${errors.flat().length} errors`);
  const node = nodes[number % nodes.length]!;
  const fills = ["fillStore", "fillQueues"] as const;
  for (const fill of number % 2 ? fills : fills.toReversed())
    report(`${fill} was refused after ${((await node.call(fill, fillerBytes)) * fillerBytes) / 1e6} MB`);
  await sleep(10_000);
  await node.call("empty");
  report("emptied");
}

async function backedUp(): Promise<void> {
  const since = performance.now();
  while ((await nodes[0]!.call("status")).backup!.ageMs > performance.now() - since) {
    if (performance.now() - since > 600_000) throw new Error("The backup has not caught up in ten minutes.");
    await sleep(500);
  }
}

try {
  const seeds: string[] = [];
  for (const _ of nodes) seeds.push(`tcp://127.0.0.1:${await freePort()}`);
  const common = { COTERIE_SEEDS: seeds.join(), COTERIE_FOUNDERS: nodes.map(({ id }) => id).join() };
  await Promise.all(nodes.map((node, i) => start(node, { ...common, COTERIE_LISTEN: seeds[i]! })));
  const load = new Load(nodes);
  for (let number = 1; number <= rounds; number++) await round(number);
  problems.push(...(await load.judge(nodes[0]!)));
  await backedUp();
  report(`${load.answered} audited calls are in the backup`);
  for (const { id, isRunning } of nodes) if (!isRunning) problems.push(`${id} has stopped`);
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
  await start(restored);
  problems.push(...(await load.judge(restored)).map((problem) => `after the restore: ${problem}`));
  report("restored");
} catch (error) {
  problems.push(String(error));
} finally {
  clearInterval(meter);
  await Promise.all(mounted.map((node) => node.stop("SIGKILL")));
  for (const { directory } of mounted) execFileSync("umount", [directory]);
  rmSync(folder, { recursive: true, maxRetries: 5 });
}
say(problems.join("\n") || "No node has stopped, and the restore has passed the audit.");
process.exit(problems.length > 0 ? 1 : 0);
