// What happens to a table with a member list between its changes.
import type { Episode, Operation, Scene } from "@coterie/test-support/calm/program";
import type { Use } from "@coterie/test-support/calm/use";
import { client, type Deployment, type Node, sourceOf } from "./deployment.ts";
import { brieflyMs } from "./table-suite.ts";
import { type Call, coldKeys, keysNamed } from "./workload.ts";

type At = Scene<Node, Call>;

const yearMs = 365 * 86_400_000;

export function episodesOf(deployment: Deployment, { traits = {} }: Use): Episode<Node, Call>[] {
  const episodes = [
    traits.clock && correctClock,
    traits.limit === "valueBytesMax" && writeLargeValues,
    traits.client && runClient,
    traits.outage && loseMember,
    traits.limit === "bytesMax" && fillTable,
  ] as (((scene: At, deployment: Deployment) => Promise<void>) | undefined)[];
  return episodes.filter(Boolean).map((episode) => async (scene) => {
    await scene.wait(2 * brieflyMs);
    await episode!(scene, deployment);
    await scene.wait(2 * brieflyMs);
  });
}

function pick<Value>({ random }: At, values: readonly Value[]): Value {
  return values[random.between(0, values.length - 1)]!;
}

function callAll(
  scene: At,
  op: Call["op"],
  keys: readonly string[],
  bytes = 0,
): Promise<readonly Operation<Call>[]> {
  return scene.call(pick(scene, [...scene.serving]), (first) =>
    keys.map((key, i) => ({ op, key, index: first + i, bytes })),
  );
}

/** Longer than tombstones are kept, in an old world. */
const longMs = ({ use }: At): number => (use.age ? use.age / 2 : 20_000);

/** One node's wall clock is far ahead or behind for a while. */
async function correctClock(scene: At, deployment: Deployment): Promise<void> {
  const [id, byMs] = [pick(scene, scene.members()), scene.use.traits!.clock === "ahead" ? yearMs : -yearMs];
  const fromMs = scene.world.now;
  scene.world.jump(id, byMs);
  await scene.wait(pick(scene, [6_000, 20_000]));
  scene.world.jump(id, -byMs);
  deployment.wrongClock = { id, fromMs, untilMs: scene.world.now };
}

/** A new client gets calls while it learns the members. It stays through one change. */
async function runClient(scene: At, deployment: Deployment): Promise<void> {
  const { world } = scene;
  deployment.knownToClient = scene.use.traits!.client === "knows none" ? 0 : pick(scene, [1, 2]);
  world.start(client);
  await world.call(client, () => {});
  scene.serving.add(client);
  world.at(
    world.now + pick(scene, [300, 2_000]),
    () => (deployment.knownToClient = Number.POSITIVE_INFINITY),
  );
  await scene.call(client, (first) =>
    keysNamed("early", 4).map((key, i) => ({ op: "put", key, index: first + i })),
  );
  await scene.wait(3_000);
  await scene.drawChange();
  await scene.wait(2 * brieflyMs);
  scene.serving.delete(client);
  // A node without values has nothing to wait for.
  if (pick(scene, [false, false, true]))
    await world.call(client, ({ table }) => table.leave({ timeoutMs: brieflyMs }));
  await scene.stop([client]);
}

/** A member is down while keys are written, deleted and written again. Then it returns, or is taken off the list. */
async function loseMember(scene: At, deployment: Deployment): Promise<void> {
  const { copies } = deployment.options;
  // Keys stay available only while a majority of `copies` remains.
  if (Math.min(scene.members().length, copies) - 1 <= copies / 2) return;
  const wasWrong = scene.members().filter((one) => one === deployment.wrongClock?.id);
  const id = pick(scene, wasWrong.length > 0 ? wasWrong : scene.members());
  await callAll(scene, "put", coldKeys.slice(0, 12));
  await scene.wait(1_000);
  await scene.stop([id]);
  for (const op of ["put", "delete"] as const)
    for (const key of op === "put" ? coldKeys.slice(12) : coldKeys) {
      await callAll(scene, op, [key]);
      await scene.wait(pick(scene, [10, 2_000]));
    }
  await scene.wait(longMs(scene));
  await callAll(scene, "put", coldKeys.slice(0, 4));
  if (scene.use.traits!.outage === "returns") return scene.change("restart", [id]);
  await scene.change("shrink", [id]);
  if (sourceOf(scene.use) !== "list") return;
  for (const one of scene.members()) {
    await scene.change("restart", [one]);
    await scene.wait(2_000);
  }
}

/** Writers fill the table. It stays full for long, and then their keys are read and deleted. */
async function fillTable(scene: At, deployment: Deployment): Promise<void> {
  deployment.full = { fromMs: scene.world.now, untilMs: Number.POSITIVE_INFINITY };
  const keys: string[] = [];
  for (let refused = 0; refused < 20 && keys.length < 1_000;) {
    const batch = keysNamed(`filler${keys.length}.`, 5);
    keys.push(...batch);
    refused += (await callAll(scene, "put", batch, scene.random.between(4_000, 16_000))).filter(
      ({ outcome }) => outcome !== "ok",
    ).length;
  }
  await scene.wait(longMs(scene));
  await callAll(scene, "get", keys);
  await callAll(scene, "delete", keys);
  await scene.wait(deployment.options.repairIntervalMs);
  deployment.full.untilMs = scene.world.now;
}

/** Concurrent values of one key each fit `valueBytesMax`, but not together. The history has no call on this key. */
async function writeLargeValues(scene: At): Promise<void> {
  const { world } = scene;
  for (const id of scene.members().slice(0, 3))
    world.on(id, ({ table }) => void table.put("large", [id.padEnd(95_000)]).catch(() => {}));
  await scene.wait(4 * brieflyMs);
  // Otherwise `leave()` would throw, because it cannot hand over versions that do not merge.
  await world.call(scene.members()[0]!, ({ table }) => table.delete("large"));
}
