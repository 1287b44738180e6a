// Seeded first starts of three real nodes in the simulator. Nodes stop and lose their disks between the steps of founding.pml.
import { createMembership } from "@coterie/gossip";
import { World } from "@coterie/simulation";
import type { Step } from "@coterie/test-support/spin";
import type { ClusterHandle } from "../src/index.ts";
import { startCluster } from "../src/node/start-cluster.ts";
import { ids, Recorder } from "./recorder.ts";

export { kinds } from "./recorder.ts";

const faultsPerRun = 6;

/** The steps of one run. Throws if a node stops with an error. */
export async function record(seed: number): Promise<Step[]> {
  using recorder = new Recorder();
  // With only two disks, one node is the first voter, as when a backup is restored.
  const inMemory = seed % 4 === 0 ? "c" : undefined;
  recorder.add("choose", inMemory ? 0b001 : 0b111);
  const world: World<ClusterHandle> = new World<ClusterHandle>({
    seed,
    nodes: ids,
    network: { delay: { minMs: 1, meanMs: 20 }, loss: 0.02, duplicate: 0.02, reorder: 0.05 },
    disk: { sync: { minMs: 1, meanMs: 10 } },
    start: async (host) => {
      host.warn = () => {};
      recorder.watch(host, () => world.events);
      const membership = createMembership(host, { seeds: ids.map((id) => `sim://${id}`) });
      const cluster = await startCluster(host, membership, { founders: ids, inMemory: host.id === inMemory });
      recorder.add("copy", ids.indexOf(host.id));
      return cluster;
    },
  });
  const random = world.random.fork("operator");
  for (let i = 0; i < faultsPerRun; i++) {
    const until = recorder.progress + random.between(1, 25);
    await world.until(() => recorder.progress >= until, 2_000);
    const id = ids[random.between(0, ids.length - 1)]!;
    world.crash(id);
    if (random.between(0, 1) === 0) world.wipe(id);
    await world.runFor(random.between(0, 3) === 0 ? 1_500 : 1);
    world.start(id);
  }
  await world.until(() => ids.every((id) => world.node(id)), 3_000);
  if (world.failures.length > 0)
    throw new Error(`seed ${seed}: a node has failed`, { cause: world.failures[0]!.error });
  return recorder.steps;
}
