// What makes a restore hard. The audit of the restored cluster is the same as without these hazards.
import type { NodeId } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { type Deployment, Violation } from "./deployment.ts";
import { backupCatchesUp, workEnds, write } from "./progress.ts";
import { retentionMs } from "./settings.ts";

/** Restores the backup of the running cluster on another machine, with the same settings. That machine then writes test data. */
export async function runStaging(deployment: Deployment, id: NodeId): Promise<void> {
  const { world, bucket, random } = deployment;
  deployment.staging = id;
  world.start(id);
  await deployment.until("no restore", () => (deployment.status(id) ? undefined : `${id} has not started`));
  // In the longer time, staging begins to prune.
  for (const end = world.now + pick(random, [2_000, 2 * retentionMs]); world.now < end;) {
    world.on(id, async ({ cluster }) =>
      (await cluster!.store()).put("app/wrong/staging", "is in the backup"),
    );
    await deployment.sleep(2_000);
  }
  const changes = bucket.served.filter(({ method, name }) => /create|remove/.test(method) && /\d/.test(name));
  const ofProduction = new Set(changes.flatMap(({ from, name }) => (from === id ? [] : name)));
  const shared = changes.find(({ from, name }) => from === id && ofProduction.has(name));
  if (shared) throw new Violation("backup", `staging and production have both changed ${shared.name}`);
  await write(deployment);
  await backupCatchesUp(deployment);
  if (changes.some(({ from }) => from === id)) deployment.did("back up staging", id);
}

/** The wall clock of the node that uploads is wrong for a few writes. */
export async function misleadClock(deployment: Deployment): Promise<void> {
  const { world, random, uploader } = deployment;
  const byMs = pick(random, [7_200_000, 7_200_000, -7_200_000]);
  // A delay that began now would last for hours.
  await workEnds(deployment, uploader);
  deployment.skewMs += Math.abs(byMs);
  world.jump(uploader, byMs);
  for (let i = random.between(1, 3); i > 0; i--)
    await write(deployment).then(() => backupCatchesUp(deployment));
  world.jump(uploader, -byMs);
  deployment.did("back up with a wrong clock", `${uploader} (${byMs} ms)`);
  await write(deployment);
  await backupCatchesUp(deployment);
}

/** The newest full copy loses an object or a bit. An older copy and the segments still have everything. */
export function damageCopy(deployment: Deployment): void {
  const { bucket, random } = deployment;
  const name = pick(random, bucket.newestCopy());
  const bytes = bucket.objects.get(name)!;
  if (random.float() < 0.5) bucket.objects.delete(name);
  else bytes[random.between(0, bytes.length - 1)]! ^= 1;
  deployment.did("damage the newest full copy", name);
}

/** The bucket refuses all requests for a while, from somewhere in the restore on. */
export function throttle(deployment: Deployment): void {
  const { bucket, random, world } = deployment;
  let [left, until] = [random.between(1, 16), 0];
  bucket.fault = () => {
    if (--left === 0) {
      until = world.now + random.between(2_000, 25_000);
      deployment.did("throttle a restore");
    }
    return world.now < until ? "refused" : undefined;
  };
}
