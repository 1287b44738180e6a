// What a cluster must do when its disks or its quota are full.
import type { NodeId } from "@coterie/host";
import { runsOf } from "@coterie/objects/workflows";
import { pick } from "@coterie/simulation";
import { defineWorkflow } from "../../src/index.ts";
import { type Deployment, progressMs, Violation } from "./deployment.ts";
import { backupCatchesUp, callsSucceed, nodesHeal, restartCleanly } from "./progress.ts";
import { quotaBytes, smallDiskBytes } from "./settings.ts";
import { isRefusal } from "./windows.ts";

const filler: string = "x".repeat(40_000);

const putFiller = (
  deployment: Deployment,
  id: NodeId,
  number: number,
  value: string = filler,
): Promise<unknown> =>
  deployment.on(id, async ({ cluster }) => (await cluster.store()).put(`filler/${number}`, value));

const deleteFillers = (deployment: Deployment): Promise<unknown> =>
  deployment.on("admin", async ({ cluster }) => (await cluster.store()).delete({ prefix: "filler/" }));

/** Another program fills the disk of one node. The others go on, and that node catches up once it has room. */
export async function crowdDisk(deployment: Deployment): Promise<void> {
  const { world, random, nodes } = deployment;
  const id = pick(random, nodes);
  const others = nodes.filter((one) => one !== id);
  for (let i = 0; i < 10; i++) await putFiller(deployment, id, i);
  const platter = world.platter(id);
  const [{ sizeBytes }, lines] = [platter, deployment.log.length];
  platter.sizeBytes = platter.usedBytes + pick(random, [0, 50_000, 800_000]);
  deployment.note(id, `has ${platter.freeBytes} free bytes`);
  await deployment.until("no report of a full disk", () =>
    deployment.log.slice(lines).some((text) => text.includes(`The disk of node ${id} is`))
      ? undefined
      : `${id} is silent`,
  );
  // The others hear of it meanwhile.
  await deployment.sleep(3_000);
  if (others.length > 0) {
    if (random.float() < 0.3) await deployment.stop(id, "process");
    await callsSucceed(deployment, others);
    await putFiller(deployment, others[0]!, 10);
    await backupCatchesUp(deployment, others);
    deployment.did("serve beside a full disk");
  }
  platter.sizeBytes = sizeBytes;
  world.start(id);
  await nodesHeal(deployment);
  // Only a single node may have refused writes.
  deployment.mayBeFull = others.length === 0;
  await callsSucceed(deployment);
  deployment.mayBeFull = false;
  await deleteFillers(deployment);
}

/** Writes half the size of a small disk over a few keys, while the bucket is slow. A quarter of the disk stays free. */
export async function overwrite(deployment: Deployment): Promise<void> {
  const { world, bucket, nodes } = deployment;
  // The window stays open, because a watch may notice the deleted history only when it connects again.
  deployment.windows.open("overload", (_, error) => error?.name === "CompactedError");
  const value = filler.repeat(5);
  const filesOf = (id: NodeId): string =>
    [...world.platter(id).copy().files]
      .flatMap(([path, { length }]) => (length > 65_536 ? `${path} ${length}` : []))
      .join(", ");
  bucket.fault = ({ name }) => (name.includes("parts/") ? "slow" : undefined);
  for (let i = 0; i * value.length < smallDiskBytes / 2; i++) {
    await Promise.all([putFiller(deployment, nodes[0]!, i % 9, value), deployment.sleep(100)]);
    const id = nodes.find((one) => world.platter(one).freeBytes < smallDiskBytes / 4);
    if (id) throw new Violation("disk use", `after ${i} writes, ${id} has ${filesOf(id)}`);
  }
  bucket.fault = undefined;
  deployment.did("stay within the disk");
  await deleteFillers(deployment);
  await deployment.on("admin", async ({ cluster }) => {
    const store = await cluster.store();
    await store.compact((await store.range({ prefix: "" }, { limit: 1 })).revision);
  });
  await deployment.until("no shrinking", () => {
    const id = nodes.find((one) => world.node(one)!.cluster!.metrics().disk_state_bytes! > 5 * value.length);
    return id && `${id} has ${filesOf(id)}`;
  });
  deployment.did("give space back");
}

/** Jobs fill the quota, and each adds a larger job when it runs. All of them end. */
export async function workOffBacklog(deployment: Deployment): Promise<void> {
  const id = pick(deployment.random, ["admin", ...deployment.nodes]);
  const tasks = await deployment.on(id, ({ cluster }) => cluster.tasks());
  const text = filler.slice(0, 6_000);
  const mailed = new Set<number>();
  let orders = 0;
  try {
    for (; orders * text.length <= quotaBytes; orders++)
      await deployment.on(id, () => tasks.add("order", `${orders} ${text}`, { whenFull: "refuse" }));
    throw new Violation("quota", `the queues took ${orders * text.length} bytes`);
  } catch (error) {
    if (!isRefusal(error) || orders === 0) throw error;
  }
  await deployment.on(id, () =>
    Promise.all([
      tasks.work<string, unknown>("order", ({ input }) => tasks.add("mail", `${input}, with thanks`), {
        concurrency: 4,
      }),
      tasks.work<string, void>("mail", ({ input }) => void mailed.add(Number.parseInt(input, 10))),
    ]),
  );
  await deployment.until("no end of work", () =>
    mailed.size === orders ? undefined : `${mailed.size} of ${orders} jobs in full queues have ended`,
  );
  deployment.did("empty full queues");
  await restartCleanly(deployment, id, 0);
}

/** The results of finished runs add up to more than the quota. They are deleted to make room for new runs and keys. */
export async function finishRuns(deployment: Deployment): Promise<void> {
  const text = filler.slice(0, 12_000);
  const report = defineWorkflow({ run: async (run) => (await run.step("fetch", () => text)).length });
  const objects = await deployment.on("admin", ({ cluster }) => cluster.objects({ report }, { runs: true }));
  for (let i = 0; i * text.length < 1.2 * quotaBytes; i++)
    await deployment
      .on("admin", async () => {
        await objects.call("report", `${i}`, "start", []);
        await runsOf(objects).result("report", `${i}`, { timeoutMs: progressMs });
      })
      .catch((error: unknown) => {
        throw new Violation("no end of work", `after ${i} finished runs: ${error}`);
      });
  for (let i = 0; i * filler.length < quotaBytes / 3; i++)
    await deployment.until("no room", () => putFiller(deployment, "admin", i).then(() => undefined, String));
  await deleteFillers(deployment);
  deployment.did("drop finished runs");
  await deployment.restart("admin", "close", 0);
}
