import { equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import { places } from "./places.ts";
import { Scene, type TriedMember } from "./scene.ts";

/** Which machines lose power when the victim reaches a crash point: only the victim, or all machines. */
const outages = [
  { victim: "leader", all: false },
  { victim: "follower", all: false },
  { victim: "leader", all: true },
  { victim: "follower", all: true },
] as const;

const pointsMax = 60;

/** A crash at each point where a member sends or persists something. */
export function crashCases(suite: TriedMember): LogCase[] {
  return outages.map(({ victim: which, all }, index) => ({
    name: `${all ? `all members lose power when a ${which} is` : `a ${which} loses power`} at every point where something is sent or persisted`,
    async run() {
      let acknowledged = 0;
      const tried = places(pointsMax, index);
      for (const place of tried) {
        const nth = place + 1;
        const scene = new Scene(nth, suite);
        const { world } = scene;
        const victim = await scene.choose(which);
        await scene.write(50);
        world.crashAt(victim, undefined, nth, () => {
          for (const id of all ? world.ids : [victim]) {
            world.crash(id);
            scene.restartAfter(id, 300);
          }
        });
        await scene.write(400);
        equal(await scene.verdict(), undefined, `crash at point ${nth}`);
        acknowledged += scene.acknowledged.size;
      }
      ok(
        acknowledged > tried.length * 12,
        `only ${acknowledged} writes were acknowledged: too few to test anything`,
      );
    },
  }));
}

/** The names of all crash points that members reach, including those for taking, sending and receiving snapshots. */
async function namedPoints(suite: TriedMember): Promise<readonly string[]> {
  const scene = new Scene(1, suite);
  const follower = await scene.choose("follower");
  scene.world.crash(follower);
  await scene.write(1_000);
  scene.world.start(follower);
  await scene.write(500);
  return [...scene.world.points.counts.keys()].sort();
}

/** Crash points that every protocol must reach. */
const expected = ["send", "persist", "snapshot-write", "snapshot-commit", "snapshot-send"];

/** The crash happens when a member reaches the point for the first, second or fifth time. */
const times = [1, 2, 5];

/** Crashes a member at each named point, including while it catches up from a snapshot. */
export function namedCrashCase(suite: TriedMember, also: readonly string[] = []): LogCase {
  return {
    name: "a member loses power at every named point, also while it catches up by a snapshot",
    async run() {
      const points = await namedPoints(suite);
      for (const what of [...expected, ...also])
        ok(
          points.some((point) => point.endsWith(`:before-${what}`)),
          `${what} is not in ${points}`,
        );
      let crashes = 0;
      let tried = 0;
      for (const [index, point] of points.entries())
        for (const [turn, which] of (["leader", "follower"] as const).entries())
          for (const nth of places(times.length, index + turn).map((place) => times[place]!)) {
            tried++;
            const scene = new Scene(nth, suite);
            const { world } = scene;
            const leader = await scene.choose("leader");
            const follower = world.ids.find((id) => id !== leader)!;
            // The follower stays down until it needs a snapshot.
            world.crash(follower);
            await scene.write(600);
            const victim = which === "leader" ? (scene.leader ?? leader) : follower;
            world.crashAt(victim, point, nth, () => {
              crashes++;
              scene.restartAfter(victim, 300);
            });
            world.start(follower);
            await scene.write(500);
            equal(await scene.verdict(), undefined, `${which} at ${point}, ${nth}.`);
          }
      ok(crashes > tried / 2, `only ${crashes} crashes`);
    },
  };
}
