// What happens to a log between the changes of its members.
import type { Episode, Scene } from "../program.ts";
import type { Burst, Use } from "../use.ts";
import type { Call, Calls } from "./calls.ts";
import { follower, groupsOf, type Node } from "./node.ts";

type At = Scene<Node, Call>;

/** Longer than an election, and than a follower needs to find another member. */
const recoveryMs = 5_000;

export function episodesOf(calls: Calls, { traits = {} }: Use): Episode<Node, Call>[] {
  return [traits.outage && loseMember, traits.follower && follow]
    .filter(Boolean)
    .map((episode) => async (scene) => {
      await scene.wait(recoveryMs);
      await (episode as typeof loseMember)(scene, calls);
    });
}

function pick<Value>({ random }: At, values: readonly Value[]): Value {
  return values[random.between(0, values.length - 1)]!;
}

/** One member keeps a session busy, while it or the leader is cut off or paused. */
async function loseMember(scene: At, calls: Calls): Promise<void> {
  const { world, random, use } = scene;
  const group = random.between(0, groupsOf(use) - 1);
  const caller = pick(scene, scene.members());
  const leader = scene.members().find((id) => world.node(id)!.logs[group]!.status().role === "leader");
  const lost = pick(scene, [caller, leader ?? caller]);
  const [timeoutMs, forMs] = pick(scene, [
    [300, 2_000],
    [1_000, 4_000],
    [1_000, 12_000],
    [10_000, 25_000],
  ] as const);
  const count = pick(scene, [100, 700]);
  for (let i = 0; i < count; i++)
    world.at(world.now + (i * (forMs + 1_000)) / count, () =>
      scene.begin(caller, (id) => [{ op: "add", group, id, inSession: true, timeoutMs }]),
    );
  await scene.wait(500);
  calls.hasOutage = true;
  const others = world.ids.filter((id) => id !== lost);
  const heal = use.traits!.outage === "cut" ? world.partition([lost], others) : undefined;
  if (!heal) world.pause(lost);
  await scene.wait(forMs);
  if (heal) heal();
  else world.resume(lost);
  await scene.wait(recoveryMs);
  calls.hasOutage = false;
  await scene.wait(recoveryMs);
}

/** A follower gets the clients' calls and two bursts. It stays through one change. */
async function follow(scene: At): Promise<void> {
  const { world, random, use } = scene;
  const group = random.between(0, groupsOf(use) - 1);
  const { calls: length, bytes } = use.traits!.follower as Burst;
  const burst = (): Promise<unknown> => {
    const isImpatient = use.habits === "timeouts" && pick(scene, [false, true]);
    return scene.call(follower, (first) =>
      Array.from({ length }, (_, i) => ({
        op: "add",
        group,
        id: first + i,
        bytes,
        isUrgent: !!use.traits!.urgent && random.between(0, 9) === 0,
        ...(isImpatient && random.between(0, 3) === 0 && { timeoutMs: random.between(1, 50) }),
      })),
    );
  };
  world.start(follower);
  await world.call(follower, () => {});
  scene.serving.add(follower);
  // Without this read, the first burst comes before the follower has a state.
  if (use.traits!.machine || pick(scene, [false, true])) {
    const [read] = await scene.call(follower, (id) => [{ op: "count", group, id }]);
    if (read!.outcome !== "ok") return;
  }
  await burst();
  await scene.wait(2_000);
  await scene.drawChange();
  await scene.wait(recoveryMs);
  if (pick(scene, [false, true])) await burst();
  if (pick(scene, [false, false, false, true]))
    await scene.call(follower, (id) => [{ op: "add", group, id, isOnce: true }]);
  await scene.call(follower, (id) =>
    Array.from({ length: groupsOf(use) }, (_, group) => ({ op: "list", group, id })),
  );
  await scene.stop([follower]);
}
