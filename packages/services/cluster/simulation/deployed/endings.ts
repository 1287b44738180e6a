// How a world loses its cluster, and gets the data back.
import type { NodeId } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { Archive } from "../../src/backup/format/archive.ts";
import { parseBaseName } from "../../src/backup/format/layout.ts";
import { findProblems } from "../../src/verify-backup.ts";
import { restoredHistory } from "../workload/audit.ts";
import { drawCall } from "../workload/calls.ts";
import { SimulatedBucket } from "./bucket.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { readChunks, takeFile } from "./incidents.ts";
import { backedUpAt, backupCatchesUp, callsSucceed, copyFollows, nodesHeal, write } from "./progress.ts";
import { damageCopy, misleadClock, runStaging, throttle } from "./restore-hazards.ts";
import { type DeployedSettings, backupKey as key, retentionMs, retentionOf } from "./settings.ts";

/** Makes calls for a second, so that a backup is cut in the middle of work. */
function makeCalls(deployment: Deployment): Promise<unknown> {
  const { random, nodes } = deployment;
  const calls = Array.from({ length: 16 }, async (_, i) => {
    await deployment.sleep(i * 60);
    await deployment.call(pick(random, nodes), drawCall(random, ++deployment.lastId));
  });
  const messages = async (): Promise<void> => {
    // The continuous backup takes its points at whole and half seconds.
    await deployment.sleep(980 - (deployment.world.host("admin")!.clock.wall() % 500));
    for (let i = 0; i < 5; i++) await deployment.call(nodes[0]!, { op: "message", id: ++deployment.lastId });
  };
  return Promise.all([...calls, messages()]);
}

async function verifyBackup(deployment: Deployment): Promise<void> {
  const { bucket, settings } = deployment;
  const problems = await deployment.on("admin", ({ host }) =>
    findProblems(new Archive({ bucket: bucket.at(host), key }, host.clock, host.failed)),
  );
  for (const text of problems) {
    const isGap = text.includes("has a gap");
    if (deployment.hasLostObject && (isGap || text.includes("is missing")))
      deployment.stage.except("object-lost-on-purpose");
    else if (isGap && settings.backlogBytesMax < 2 ** 20) deployment.stage.except("gap-of-a-tiny-backlog");
    else throw new Violation("backup", text);
  }
  await deployment.until("retention", () => {
    const { branch, bases } = bucket;
    const times = bucket
      .names(`${branch}bases/`)
      .map((name) => parseBaseName(name.slice(branch.length))!.time);
    const ever = bases.filter((name) => name.startsWith(`${branch}bases/`));
    const since = deployment.world.host("admin")!.clock.wall() - retentionOf(settings);
    if (times.length < ever.length && !deployment.hasLostObject && times[0]! > since)
      throw new Violation("retention", `the backup no longer has the time ${since}: ${times}`);
    return times[1]! < times.at(-1)! - retentionOf(settings)
      ? `the oldest full copy is not needed: ${times}`
      : undefined;
  });
}

/** Replaces the cluster with one node, whose data is from between `from` and `to`. */
async function continueOn(deployment: Deployment, id: NodeId, from: number, to: number): Promise<void> {
  const { world, random, tokens } = deployment;
  using _ = deployment.windows.open("restore");
  for (const one of world.ids) world.crash(one);
  await deployment.sleep(1_100);
  deployment.ledger.restore(from);
  deployment.history = restoredHistory(deployment.history, from, to);
  for (const [name, { createdAt, revokedAt = 0 }] of tokens)
    if (Math.max(createdAt, revokedAt) >= from) tokens.delete(name);
  deployment.nodes = [id];
  deployment.founders = [id];
  world.start(id);
  if (random.float() < 0.5) {
    await deployment.sleep(400 ** random.float());
    deployment.did("interrupt a restore", id);
    await deployment.restart(id, "power", 10);
  }
  await deployment.until("no restore", () => (deployment.status(id) ? undefined : `${id} has not started`));
  for (const client of deployment.clients) world.start(client);
  await nodesHeal(deployment);
  [deployment.restore, deployment.survivor] = [undefined, undefined];
  const before = deployment.told.length;
  // The leases of the lost processes end meanwhile.
  await Promise.all([callsSucceed(deployment), deployment.sleep(11_000)]);
  // Few numbers are lost in a world, so new ones could pass them by chance.
  for (const { input, outcome, output } of deployment.told.slice(before)) {
    const number = input.op === "lock" ? (output as { token: number } | undefined)?.token : output;
    if (outcome === "ok" && ["put", "pair", "job", "lock"].includes(input.op) && !(Number(number) > 1e9))
      throw new Violation("audit", `the numbers have not jumped: ${input.op} has returned ${number}`);
  }
}

/** The nodes from which the cluster can be recovered. */
export function survivors(deployment: Deployment): readonly NodeId[] {
  const groups = deployment.nodes.flatMap((id) => Object.values(deployment.status(id)!.groups));
  return deployment.nodes.filter((id) =>
    groups.every(({ voters }) => voters.length > 1 && voters.includes(id)),
  );
}

/** Recovers the cluster from one of its nodes. */
export async function recover(deployment: Deployment): Promise<void> {
  const id = pick(deployment.random, survivors(deployment));
  const from = deployment.world.now;
  await deployment.on(id, ({ cluster }) => cluster.ready());
  await Promise.race([makeCalls(deployment), deployment.sleep(700)]);
  deployment.did("recover", id);
  deployment.survivor = id;
  await continueOn(deployment, id, from, deployment.world.now);
}

/** Loses all nodes, and restores a backup on the machine `id`. */
export async function restore(
  deployment: Deployment,
  id: NodeId,
  how: DeployedSettings["ending"],
): Promise<void> {
  const { world, random } = deployment;
  await backupCatchesUp(deployment);
  await verifyBackup(deployment);
  if (how === "beside staging") await runStaging(deployment, "r2");
  // The copy before the newest one must not lie before a gap.
  if (how === "damaged copy") await copyFollows(deployment);
  if (how === "wrong clock before") await misleadClock(deployment);
  deployment.did("restore", id);
  const calls = makeCalls(deployment);
  await deployment.sleep(random.between(500, 1_200));
  if (how === "file") {
    if (!deployment.file || random.float() < 0.5) await takeFile(deployment, "admin");
    const { chunks, from, to } = deployment.file!;
    deployment.restore = () => ({ restore: () => readChunks(chunks) });
    deployment.bucket = new SimulatedBucket();
    return continueOn(deployment, id, from, to);
  }
  let [from, to] = [backedUpAt(deployment), world.now + 2];
  const at =
    how === "earlier point" || how.startsWith("wrong clock") ? world.host("admin")!.clock.wall() : undefined;
  if (how === "wrong clock after") await calls.then(() => misleadClock(deployment));
  else if (at !== undefined) {
    await callsSucceed(deployment);
    await deployment.sleep(random.between(500, retentionMs / 2));
  } else if (how === "after closing") {
    await calls;
    from = world.now;
    using _ = deployment.windows.open("outage", () => deployment.nodes.length === 1);
    // The node that uploads must close while it has a majority.
    await deployment.stop(deployment.uploader, "close");
    to = world.now;
  }
  if (how === "damaged copy") damageCopy(deployment);
  if (how === "throttled") throttle(deployment);
  deployment.restore = (host) => deployment.fromBucket(host, at);
  await continueOn(deployment, id, from, to);
}

/** Loses the restored node too, before it has uploaded a full copy. Its writes are safe all the same. */
export async function loseTwice(deployment: Deployment): Promise<void> {
  const { world, bucket, random } = deployment;
  bucket.fault = ({ from, method, name }) =>
    from === "r2" && method === "create" && name.includes("parts/") ? "refused" : undefined;
  await restore(deployment, "r2", pick(random, ["earlier point", "latest point"] as const));
  await write(deployment);
  await deployment.sleep(2_000);
  deployment.did("lose a node without a full copy", "r2");
  deployment.restore = (host) => deployment.fromBucket(host);
  await continueOn(deployment, "r1", world.now - 1_500, world.now);
}
