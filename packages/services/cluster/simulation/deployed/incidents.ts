// What happens among the simulator's own faults. An incident may fail with a transient error.
import type { NodeId, Random } from "@coterie/host";
import { pick, shuffle } from "@coterie/simulation";
import type { Shards } from "../../../store/src/node/shards/shards.ts";
import { checkBackup } from "../../src/index.ts";
import { callKinds } from "../workload/calls.ts";
import { bucketFaults } from "./bucket.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { clients, spares } from "./settings.ts";
import { useToken } from "./tokens.ts";

/** Takes a backup file on a node or through a client. */
export async function takeFile(deployment: Deployment, id: NodeId): Promise<void> {
  const from = deployment.world.now;
  const chunks = await deployment.on(id, ({ cluster }) =>
    Array.fromAsync(cluster.backup({ timeoutMs: 10_000 }), (chunk) => Uint8Array.from(chunk)),
  );
  // A fault may break a backup off with an error of the same class, but must never damage it.
  await checkBackup(readChunks(chunks)).catch((error: unknown) => {
    throw new Violation("backup", `the file from ${id} is invalid: ${error}`);
  });
  deployment.file = { chunks, from, to: deployment.world.now };
}

export async function* readChunks(chunks: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
  yield* chunks;
}

export function addNodes(deployment: Deployment, ids: readonly NodeId[]): void {
  // The operator of a single founder removes this setting when adding nodes.
  if (deployment.founders.length === 1) deployment.founders = [];
  deployment.nodes = [...new Set([...deployment.nodes, ...ids])];
  for (const id of ids) deployment.world.start(id);
}

type Loss = "wipe" | "rot" | "revert";

/** Data survives the loss of one disk at a time, once every group has three voters. */
async function loseData(deployment: Deployment, id: NodeId, how: Loss, downMs: number): Promise<void> {
  const groups = deployment.nodes.flatMap((one) => Object.values(deployment.status(one)?.groups ?? {}));
  const isReplicated = groups.every(({ voters, isChanging }) => voters.length >= 3 && !isChanging);
  if (deployment.rebuilding || !isReplicated || !(deployment.isCalm || deployment.founders.length === 3))
    return;
  deployment.rebuilding = id;
  await replaceData(deployment, id, how, downMs);
}

export async function replaceData(
  deployment: Deployment,
  id: NodeId,
  how: Loss,
  downMs: number,
): Promise<void> {
  const { world } = deployment;
  deployment.did(how, id);
  world.crash(id);
  deployment.loseEditsOf(id);
  if (how === "wipe") world.wipe(id);
  else if (how === "revert") world.restore(id, deployment.copies.get(id) ?? world.backUp(id));
  else {
    deployment.damaged.add(id);
    deployment.note(id, `a bit flips: ${JSON.stringify(world.platter(id).rot())}`);
  }
  await deployment.sleep(downMs);
  world.start(id);
}

const someTime = (random: Random): number => 8_000 ** random.float();
const someClient = (random: Random): NodeId => pick(random, ["worker", "web"]);
const keyBounds = [
  "$objects/",
  "app/",
  "app/done/",
  "app/leased/",
  "app/news",
  "app/register/",
  "app/right/",
  "b",
];

/** Stops a process in the middle of calls, and of jobs that wait for jobs. */
async function stopAtWork(deployment: Deployment, id: NodeId, random: Random): Promise<void> {
  const kinds = ["parent", "parent", "parent", ...shuffle(random, callKinds).slice(0, 4)] as const;
  const calls = kinds.map((op) => deployment.call(id, { op, id: ++deployment.lastId }));
  await deployment.sleep(300 ** random.float());
  await deployment.restart(
    id,
    pick(random, ["close", "process", id in clients ? "process" : "power"] as const),
    someTime(random),
  );
  await Promise.all(calls);
}

export const incidents = {
  "stop a node": stopAtWork,
  "stop a client": (deployment, _, random) => stopAtWork(deployment, someClient(random), random),
  async "pause a client"(deployment, _, random) {
    const id = someClient(random);
    deployment.world.pause(id);
    await deployment.sleep(pick(random, [500, 4_000, 12_000]));
    deployment.world.resume(id);
  },
  async "fail the bucket"(deployment, _, random) {
    const [kind, chance] = [pick(random, bucketFaults), pick(random, [0.3, 1])];
    deployment.bucket.fault = (_, draw) => (draw() < chance ? kind : undefined);
    await deployment.sleep(random.between(500, 8_000));
    deployment.bucket.fault = undefined;
  },
  "move the leaders": (deployment, id, random) =>
    deployment.on(pick(random, [id, "admin"]), ({ cluster }) => cluster.transferLeadership()),
  "take a backup file": (deployment, id, random) => takeFile(deployment, pick(random, [id, "admin"])),
  "use a token": (deployment, _, random) => useToken(deployment, pick(random, ["keep", "revoke"] as const)),
  "lose data": (deployment, id, random) =>
    loseData(deployment, id, pick(random, ["wipe", "rot", "revert"] as const), someTime(random)),
  async "change the members"(deployment, id, random) {
    const { nodes } = deployment;
    if (nodes.length <= 3) {
      if (deployment.status(id) && random.float() < 0.3)
        addNodes(deployment, nodes.length === 1 ? spares : ["s1"]);
      return;
    }
    // A node that starts again joins again.
    await deployment
      .on(id, ({ cluster }) => cluster.leave({ timeoutMs: 8_000 }))
      .finally(() => deployment.restart(id, "close", 500));
  },
  // The store moves keys by itself only when it has megabytes.
  async "move keys"(deployment, id, random) {
    if (deployment.settings.shards === 1) return;
    await deployment.on(id, async ({ cluster }) => {
      const { base } = (await cluster.store()) as unknown as { base: Shards };
      for (let i = random.between(0, 1); i + 1 < keyBounds.length; i += 2) {
        const [keys, to] = [
          { from: keyBounds[i]!, to: keyBounds[i + 1]! },
          random.between(0, base.all.length - 1),
        ];
        const from = base.all.findIndex(({ owned }, shard) => shard !== to && owned.has(keys));
        if (from >= 0) await base.migrate(from, keys, to, { timeoutMs: 5_000 });
      }
    });
  },
} satisfies Record<string, (deployment: Deployment, id: NodeId, random: Random) => Promise<unknown>>;

export interface Incident {
  readonly op: keyof typeof incidents;
  readonly id: number;
}

/** The classes of errors with which the cluster may refuse an incident, because of a fault or another incident. */
export const refusals: Partial<Record<Incident["op"], string>> = {
  "move the leaders": "ClusterMemberError",
  "change the members": "ClusterMemberError",
  "take a backup file": "ClusterBackupError",
};
