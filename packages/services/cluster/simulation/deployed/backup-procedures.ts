// What the backup of a running cluster must withstand.
import { pick } from "@coterie/simulation";
import { declareSchedule } from "../workload/application.ts";
import { type Deployment, progressMs, Violation } from "./deployment.ts";
import {
  backedUpAt,
  backupCatchesUp,
  callsSucceed,
  copyFollows,
  nodesHeal,
  restartCleanly,
  write,
} from "./progress.ts";
import { isWorker, retentionMs, retentionOf } from "./settings.ts";

/** Folders that have moved to other disks have a new identity. They wait to be adopted, unless the node is alone. Their backup goes on. */
export async function moveFolders(deployment: Deployment): Promise<void> {
  const { world, random, nodes, clients } = deployment;
  const how = pick(random, ["close", "power"] as const);
  await write(deployment);
  await Promise.all(clients.map((id) => deployment.stop(id, "close")));
  await Promise.all(nodes.map((id) => deployment.stop(id, how)));
  deployment.mark = "the second place";
  for (const id of nodes) world.restore(id, world.backUp(id));
  await deployment.sleep(500);
  if (nodes.length > 1) await adoptFolders(deployment);
  for (const id of [...nodes, ...clients]) world.start(id);
  await nodesHeal(deployment);
  await callsSucceed(deployment);
  await backupCatchesUp(deployment);
  deployment.did("back up moved folders");
}

async function adoptFolders(deployment: Deployment): Promise<void> {
  const { world, nodes, log } = deployment;
  const before = log.length;
  for (const id of nodes) world.start(id);
  await deployment.until("no advice", () =>
    log.slice(before).some((line) => line.includes("command adopt")) ? undefined : "no node names adopt",
  );
  const running = nodes.find((id) => deployment.status(id));
  if (running) throw new Violation("audit", `the copy of ${running} runs without an adoption`);
  for (const id of nodes) {
    world.crash(id, "process");
    world.adopt(id);
  }
  deployment.did("adopt");
}

/** An object that a restore needs vanishes. The cluster uploads a full copy, although none is due. */
export async function loseObject(deployment: Deployment): Promise<void> {
  const { bucket, random, uploader } = deployment;
  for (let i = 0; i < 2; i++) await write(deployment).then(() => backupCatchesUp(deployment));
  const name = pick(random, [...bucket.newestCopy(), ...bucket.names(`${bucket.branch}log/`).slice(-2)]);
  deployment.note("bucket", `loses ${name}`);
  bucket.objects.delete(name);
  deployment.hasLostObject = true;
  const restart = random.float() < 0.5 && restartCleanly(deployment, uploader, 200);
  const copies = bucket.bases.length;
  // If the last segment is lost, a new uploader continues after the one before it.
  const isReplaced = (): boolean => bucket.bases.length > copies || bucket.objects.has(name);
  await Promise.all([
    deployment.until("no full copy", () => (isReplaced() ? undefined : `${name} is still missing`)),
    restart,
  ]);
  deployment.did("replace a lost object");
}

/** Small segments are merged once they are a minute old. The restore then reads them. */
export async function mergeSegments(deployment: Deployment): Promise<void> {
  if (retentionOf(deployment.settings) === retentionMs) return;
  for (let i = 0; i < 70; i++) await Promise.all([write(deployment), deployment.sleep(500)]);
  const { bucket } = deployment;
  await deployment.until(
    "no merging",
    () => (bucket.names("merged/").length > 0 ? undefined : `${bucket.names("log/").length} segments`),
    2 * progressMs,
  );
  deployment.did("merge");
}

/** A backup that cannot delete is still complete. The log says what is wrong, and the uploads go on. */
export async function denyDeletes(deployment: Deployment): Promise<void> {
  const { bucket, world } = deployment;
  await backupCatchesUp(deployment);
  bucket.fault = ({ method }) => (method === "remove" ? "denied" : undefined);
  await deployment.until("no report of denied deletes", async () => {
    await write(deployment);
    const { problem } = deployment.status(deployment.uploader)!.backup!;
    if (problem || backedUpAt(deployment) < world.now - 3_000)
      throw new Violation("backup", `denied deletes count as a failure: ${problem}`);
    return deployment.log.some((text) => /cannot delete/.test(text)) ? undefined : "the log is silent";
  });
  await copyFollows(deployment);
  bucket.fault = undefined;
  deployment.did("back up without deletes");
}

/** Without calls and schedules, the cluster only renews its sessions. It uploads nothing. */
export async function stayIdle(deployment: Deployment): Promise<void> {
  const { bucket, nodes, settings } = deployment;
  await deployment.until("idle uploads", async () => {
    await deployment.sleep(1_000);
    const before = bucket.served.length;
    await deployment.sleep(7_000);
    return bucket.served.slice(before).find(({ method }) => method === "create")?.name;
  });
  deployment.did(settings.shards > 1 ? "upload nothing with shards" : "upload nothing");
  deployment.hasSchedule = true;
  for (const id of [...nodes, "worker"].filter((one) => isWorker(settings, one)))
    await deployment.on(id, async ({ cluster }) => declareSchedule(await cluster.tasks()));
}
