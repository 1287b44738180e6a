import type { NodeId } from "@coterie/host";
import { World } from "@coterie/simulation";
import { createMembership, type MembershipOptions } from "../../src/index.ts";

/** Members that know each other, in a world that reports refused connections. `failed` has the subject of each report. */
export async function hinted(nodes: number, options: (id: NodeId) => MembershipOptions, seed = 1) {
  const failed: NodeId[] = [];
  const world = new World({
    seed,
    nodes,
    hints: {},
    start(host) {
      const membership = createMembership(host, { seeds: ["sim://n1"], ...options(host.id) });
      membership.on("failed", ({ id }) => failed.push(id));
      return membership;
    },
  });
  await world.runFor(3_000);
  if (world.ids.some((id) => world.node(id)!.alive().length < nodes))
    throw new Error("a member has not joined");
  async function restart(id: NodeId, downMs: number): Promise<void> {
    world.crash(id, "process");
    await world.runFor(downMs);
    world.start(id);
    await world.runFor(2_000);
  }
  return { world, failed, restart };
}
