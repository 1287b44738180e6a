// Ways to wait in a simulated world.
import { equal } from "node:assert/strict";
import type { Host } from "@coterie/host";

export const sleep = ({ clock }: Host, ms: number): Promise<void> =>
  new Promise((resolve) => clock.wake(clock.now() + ms, resolve));

/** Runs the world until all its nodes have started. */
export async function started(world): Promise<void> {
  const isUp = await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 30_000);
  equal(isUp, true, `a node has not started: ${world.failures.at(-1)?.error}`);
}

/** Runs the world until `check` passes on a node. It must pass again after an idle period. */
export async function settles(
  world,
  id: string,
  check,
  { withinMs = 30_000, idleMs = 0 } = {},
): Promise<void> {
  await started(world);
  const deadline = world.now + withinMs;
  for (let pauseMs = 100; ; pauseMs = Math.min(4 * pauseMs, 2_000))
    try {
      await world.call(id, check);
      break;
    } catch (error) {
      if (world.now >= deadline) throw error;
      await world.runFor(pauseMs);
    }
  if (idleMs === 0) return;
  await world.runFor(idleMs);
  await world.call(id, check);
}
