// What an operator does with a healthy cluster. Each procedure must succeed.
import { pick } from "@coterie/simulation";
import { denyDeletes, loseObject, mergeSegments, moveFolders, stayIdle } from "./backup-procedures.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { addNodes, replaceData } from "./incidents.ts";
import { callsSucceed, nodesHeal, outage, restartCleanly } from "./progress.ts";
import { type DeployedSettings, quotaBytes, spares } from "./settings.ts";
import { crowdDisk, finishRuns, overwrite, workOffBacklog } from "./space-procedures.ts";
import { useToken } from "./tokens.ts";
import { isRefusal } from "./windows.ts";

type Procedure = (deployment: Deployment) => Promise<unknown>;

/** While a procedure fills the quota or a disk, a handler's write may be refused too. */
const filling =
  (procedure: Procedure): Procedure =>
  async (deployment) => {
    using _ = deployment.windows.open("overload", (_, error) => isRefusal(error));
    await procedure(deployment);
  };

async function restartInTurn(deployment: Deployment): Promise<void> {
  for (const id of [...deployment.nodes.slice(0, 3), "worker"]) {
    const restart = deployment.sleep(400).then(() => restartCleanly(deployment, id, 200));
    await Promise.all([callsSucceed(deployment), restart]);
    await nodesHeal(deployment);
  }
}

async function replaceNode(deployment: Deployment): Promise<void> {
  const { random } = deployment;
  const [old, isAlone] = [pick(random, deployment.nodes), deployment.nodes.length === 1];
  if (deployment.nodes.length <= 3) addNodes(deployment, isAlone ? spares : ["s3"]);
  await Promise.all([callsSucceed(deployment), nodesHeal(deployment)]);
  if (isAlone) return;
  const how = pick(random, ["leave", "remove", "remove a lost node"]);
  deployment.did(how, old);
  deployment.nodes = deployment.nodes.filter((id) => id !== old);
  const remove = async (): Promise<void> => {
    const removal = deployment.on(how === "leave" ? old : "admin", ({ cluster }) => cluster.remove(old));
    await Promise.all([callsSucceed(deployment), removal.then(() => deployment.stop(old, "close"))]);
  };
  if (how !== "remove a lost node") return remove();
  await outage(deployment, async () => {
    await deployment.stop(old, "power");
    deployment.loseEditsOf(old);
    await remove();
  });
}

/** Like a rolling update with empty or older volumes, which waits only until each node is ready. */
async function loseDisks(deployment: Deployment): Promise<void> {
  // A flipped bit may not have been found yet.
  const ids = new Set([...deployment.damaged, ...deployment.nodes]);
  const replaceAll = async (): Promise<void> => {
    for (const id of [...ids].slice(0, 3)) {
      await replaceData(deployment, id, pick(deployment.random, ["wipe", "wipe", "revert"] as const), 500);
      await deployment.until("no healing", () =>
        deployment.probe(id, ({ cluster }) => cluster.ready({ timeoutMs: 5_000 }).then(() => undefined)),
      );
    }
  };
  await Promise.all([deployment.nodes.length >= 3 && replaceAll(), callsSucceed(deployment)]);
}

/** The second round shows whether the first has given its room back. */
async function fillQuota(deployment: Deployment): Promise<void> {
  const [value, id] = ["x".repeat(40_000), pick(deployment.random, ["admin", ...deployment.nodes])];
  const service = pick(deployment.random, ["store", "queues"]);
  const quotas = () =>
    deployment.nodes.map((node) => deployment.status(node)!.quotas!.find((one) => one.service === service)!);
  const { store, queues } = await deployment.on(id, ({ cluster }) => cluster.services(["store", "queues"]));
  const queue = await deployment.on(id, () => queues.open("filler"));
  const put = (i: number) =>
    service === "store" ? store.put(`filler/${i}`, value) : queue.put(value, { whenFull: "refuse" });
  const isSharded = service === "store" && deployment.settings.shards > 1;
  for (let round = 0; round < 2; round++) {
    let count = 0;
    try {
      for (; count * value.length <= quotaBytes; count++) await deployment.on(id, () => put(count));
      throw new Violation("quota", `the ${service} took ${count * value.length} bytes`);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (count * value.length < quotaBytes / (isSharded ? 16 : 2))
        throw new Violation(
          "quota",
          `the ${service} took only ${count * value.length} bytes in round ${round}: ${error}`,
        );
    }
    // Keys leave a shard only once it has a megabyte, so one shard is full long before the store is.
    if (!isSharded)
      await deployment.until("no warning", () =>
        quotas().some(({ warning }) => warning) ? undefined : JSON.stringify(quotas()),
      );
    // A full service does not stop the other one.
    await deployment.on(id, () => (service === "store" ? queue.put("") : store.put("filler/small", "")));
    await deployment.on(id, () => Promise.all([store.delete({ prefix: "filler/" }), queue.purge()]));
    await deployment.sleep(2_000);
    await deployment.until("no room", () => quotas().find(({ warning }) => warning)?.warning);
  }
}

/** Work that is stuck is in every node's list of problems, until it goes on. */
async function forgetWorker(deployment: Deployment): Promise<void> {
  const listing = () =>
    deployment.nodes.filter((id) =>
      deployment.status(id)?.problems?.some(({ kind, name }) => kind === "no-worker" && name === "forgotten"),
    );
  const tasks = await deployment.on("admin", ({ cluster }) => cluster.tasks());
  const job = await deployment.on("admin", () => tasks.add("forgotten", null));
  await deployment.until(
    "no report of stuck work",
    () =>
      listing().length === deployment.nodes.length
        ? undefined
        : `only [${listing()}] list the job without a worker`,
    80_000,
  );
  await deployment.on("admin", async () => {
    await using _ = await tasks.work("forgotten", () => {});
    await tasks.result("forgotten", job, { timeoutMs: 5_000 });
  });
  await deployment.restart("admin", "close", 0);
}

export const procedures: Record<DeployedSettings["procedure"], Procedure> = {
  "use a token": (deployment) =>
    Promise.all((["keep", "revoke", "expire"] as const).map((end) => useToken(deployment, end))),
  "restart in turn": restartInTurn,
  "replace a node": replaceNode,
  "lose a disk": (deployment) => outage(deployment, () => loseDisks(deployment)),
  "fill the quota": filling(fillQuota),
  "forget a worker": forgetWorker,
  "crowd a disk": filling((deployment) => outage(deployment, () => crowdDisk(deployment))),
  overwrite: filling(overwrite),
  "work off a backlog": filling(workOffBacklog),
  "finish many runs": filling(finishRuns),
  "move the folders": (deployment) => outage(deployment, () => moveFolders(deployment)),
  "lose an object": loseObject,
  "deny deletes": denyDeletes,
  "merge segments": mergeSegments,
  "stay idle": stayIdle,
};
