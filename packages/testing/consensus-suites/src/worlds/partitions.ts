import { equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import { places } from "./places.ts";
import { Scene, type TriedMember } from "./scene.ts";

const nodes = 5;
const quorum = 3;
/** Tries every fifteenth combination of cut links between five nodes. Each link is cut in some combinations. */
const step = 15;

type Link = readonly [one: string, other: string];

/**
 * Cuts arbitrary links between five members. If a member can still reach a quorum, it can lead, and writes continue. `lacking`:
 * the links are cut during writes, so that the members have received different entries.
 */
export function partitionCase(suite: TriedMember, lacking: boolean): LogCase {
  return {
    name: `writes continue whichever links are cut, as long as a member reaches a quorum${lacking ? ", even if it lacks entries" : ""}`,
    async run() {
      const ids = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
      const links = ids.flatMap((one, i) => ids.slice(i + 1).map((other): Link => [one, other]));
      let tried = 0;
      const patterns = places(Math.ceil(2 ** links.length / step)).map((place) => place * step);
      for (const pattern of patterns) {
        const left = links.filter((_, i) => (pattern >> i) & 1);
        const reaches = (id: string): number => 1 + left.filter((link) => link.includes(id)).length;
        if (!ids.some((id) => reaches(id) >= quorum)) continue;
        tried++;
        await tryCut(
          suite,
          lacking,
          pattern,
          links.filter((link) => !left.includes(link)),
        );
      }
      ok(tried > patterns.length * 0.4, `only ${tried} cuts leave a quorum`);
    },
  };
}

async function tryCut(
  suite: TriedMember,
  lacking: boolean,
  seed: number,
  cut: readonly Link[],
): Promise<void> {
  const scene = new Scene(seed, suite, { nodes });
  const { world } = scene;
  await scene.choose("leader");
  await scene.write(100);
  if (!lacking) await world.runFor(2_000);
  const heal = world.cut(
    cut.flatMap(
      ([one, other]) =>
        [
          [one, other],
          [other, one],
        ] as const,
    ),
  );
  // After this, every message has arrived or been lost.
  await scene.write(500);
  const before = scene.acknowledged.size;
  for (let tries = 0; tries < 20 && scene.acknowledged.size < before + 5; tries++) await scene.write(500);
  const what = cut.map((link) => link.join("-")).join(" ");
  ok(scene.acknowledged.size >= before + 5, `no write was acknowledged without ${what}`);
  heal();
  equal(await scene.verdict(), undefined, `without ${what}`);
}
