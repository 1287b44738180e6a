// npm run nx -- soak @coterie/cluster [--from CHECKOUT] [--verbose]
//
// One program goes from one process to three and to ten, loses machines, is upgraded, and shrinks to three, under load. Each
// process has its own network namespace, so this needs Linux and root. With --from, the nodes run an earlier checkout until the
// upgrade.
import { randomUUID } from "node:crypto";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Load } from "./load.ts";
import { makeMachines } from "./network.ts";
import { SoakNode } from "./soak-node.ts";

const pauseMsMax = 5_000;
const { values } = parseArgs({ options: { from: { type: "string" }, verbose: { type: "boolean" } } });
const current = join(import.meta.dirname, "../src/index.ts");
/** Older checkouts have no groups of packages. */
function entryIn(checkout: string): string {
  const flat = resolve(checkout, "packages/cluster/src/index.ts");
  return existsSync(flat) ? flat : resolve(checkout, "packages/services/cluster/src/index.ts");
}
const earlier = values.from === undefined ? current : entryIn(values.from);
const say = (text: string): void => console.log(`${process.uptime().toFixed(0).padStart(4)} s ${text}`);

using stack = new DisposableStack();
// The nodes end when this process does.
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, () => {
    stack.dispose();
    process.exit(130);
  });
const folder = mkdtempSync(join(tmpdir(), "coterie-soak-"));
stack.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
const nodes = makeMachines(10, stack).map(
  (machine, i) => new SoakNode(`app-${i}`, machine, folder, values.verbose ? say : () => {}),
);
const first = nodes[0]!;
const secret = { COTERIE_SECRET: randomUUID() };
const joining = {
  ...secret,
  COTERIE_SEEDS: nodes.map(({ machine }) => `tcp://${machine.address}:7201`).join(),
};
const serving = (): SoakNode[] => nodes.filter(({ isServing }) => isServing);

/** Waits until the same three serving nodes vote in all groups. Returns the leader of the store. */
async function healed(): Promise<SoakNode> {
  for (let tries = 0; tries < 180; tries++) {
    const { groups } = await serving()[0]!.call("status");
    const lists = new Set(Object.values(groups).map(({ voters }) => voters.toSorted().join()));
    const voters = serving().filter(({ id }) => groups.store!.voters.includes(id));
    const leader = voters.find(({ id }) => id === groups.store!.leader);
    if (lists.size === 1 && voters.length === 3 && leader) return leader;
    await sleep(1_000);
  }
  throw new Error("The cluster did not get three running voters within three minutes.");
}

const steps: Record<string, () => Promise<unknown>> = {
  "grow to three": async () => {
    await Promise.all(nodes.slice(1, 3).map((node) => node.start(earlier, joining)));
    await healed();
  },
  "grow to ten": async () => {
    for (const node of nodes.slice(3)) await node.start(earlier, joining);
  },
  "upgrade one by one": async () => {
    for (const node of nodes) {
      await node.stop("SIGTERM");
      await node.start(current, joining);
    }
  },
  "kill the leader, and start it with an empty disk": async () => {
    const leader = await healed();
    await leader.stop("SIGKILL");
    rmSync(leader.directory, { recursive: true });
    await leader.start(current, joining);
  },
  "disconnect the leader for 15 s": async () => {
    const { machine } = await healed();
    machine.plug(false);
    await sleep(15_000);
    machine.plug(true);
    await sleep(10_000);
  },
  "lose the leader's machine for good": () => lose(),
  "lose the next leader's machine for good": () => lose(),
  "shrink to three, voters first": async () => {
    while (serving().length > 3) {
      const leader = await healed();
      leader.isServing = false;
      await leader.call("leave");
      await leader.stop("SIGTERM");
    }
    await healed();
  },
};

async function lose(): Promise<void> {
  const leader = await healed();
  leader.machine.plug(false);
  await leader.stop("SIGKILL");
  await healed();
}

const problems: string[] = [];
try {
  await first.start(earlier, {});
  await first.call("put", "laptop", "written without settings");
  await first.stop("SIGTERM");
  await first.start(earlier, secret);
  const load = new Load(nodes);
  try {
    for (const [name, step] of Object.entries(steps)) {
      await step();
      await sleep(2_000);
      const pauseMs = Math.round(load.takeLongestPause());
      say(`${name}: longest pause ${pauseMs} ms, ${load.answered} calls answered so far`);
      if (pauseMs > pauseMsMax) problems.push(`${name}: a pause of ${pauseMs} ms`);
    }
  } finally {
    problems.push(...(await load.judge(serving()[0]!)));
  }
  if ((await serving()[0]!.call("get", "laptop")) === null) problems.push("the first write is lost");
} finally {
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
}
say(problems.join("\n") || "The history is linearizable, and nothing that was acknowledged is lost.");
process.exitCode = problems.length > 0 ? 1 : 0;
