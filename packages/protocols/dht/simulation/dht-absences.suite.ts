import { seededRandom } from "@coterie/host";
import type { Suite } from "@coterie/simulation";
import { calmScenes, weekend } from "./absences/calm-scenes.ts";
import { type Node, reader, realDayMs, type Settings, Violation } from "./absences/cluster.ts";
import { allKeys } from "./absences/keys.ts";
import { Operator, type Scene } from "./absences/operator.ts";
import { selectiveFault } from "./absences/selective-scene.ts";
import { wildScenes } from "./absences/wild-scenes.ts";

/** A step of a plan is a scene. Its seed selects the scene, and all its nodes and calls. */
interface Step {
  readonly op: "scene";
  readonly seed: number;
}

const wrongDaysMax = 400;

async function begin({ cluster, callers }: Operator): Promise<void> {
  const { world, listed } = cluster;
  for (const id of world.ids) if (!listed.includes(id)) world.crash(id);
  await cluster.start(listed);
  await cluster.settle();
  await callers.call(["put"]);
  await cluster.passDays(11);
}

function drawScene({ cluster, callers }: Operator, isClockWrong: boolean): readonly [string, Scene] {
  // A wrong clock does most harm while a node misses deletions.
  if (isClockWrong && callers.happens(0.4)) return ["weekend", weekend];
  return callers.pick(cluster.settings.scenes === "wild" && callers.happens(0.8) ? wildScenes : calmScenes);
}

async function play(operator: Operator, { seed }: Step): Promise<void> {
  const { cluster, callers } = operator;
  callers.random = seededRandom(seed);
  const isClockWrong = cluster.settings.clocks === "one wrong" && callers.happens(0.7);
  if (isClockWrong) {
    const errorMs = callers.pick([-1, 1]) * callers.pick([1, 20, 20, wrongDaysMax, wrongDaysMax]) * realDayMs;
    callers.ledger.hasWrongDates = true;
    const [firstMs, laterMs] = callers.pick([
      [errorMs, undefined],
      [errorMs, 0],
      [0, errorMs],
    ] as const);
    cluster.setClockError(firstMs);
    cluster.nextErrorMs = laterMs;
  }
  for (let isPlayed = false; !isPlayed;) {
    const [name, scene] = drawScene(operator, isClockWrong);
    isPlayed = await scene(operator);
    if (isPlayed) cluster.stage.count(name);
  }
  await operator.recover();
  cluster.setClockError(0);
}

/** In a wild world, each step also has a scene with a selective fault. These scenes come last. */
async function playSelective(operator: Operator, { seed }: Step): Promise<void> {
  operator.callers.random = seededRandom(seed).fork("selective");
  if (await selectiveFault(operator)) operator.cluster.stage.count("selective fault");
}

/** Each node reads all keys. Then they are deleted, and their tombstones must end. */
async function end(operator: Operator): Promise<void> {
  const { cluster, callers } = operator;
  await cluster.passDays(11);
  await operator.recover();
  for (const id of cluster.running) await callers.read({ at: [id] });
  await callers.call(["delete"], { keys: allKeys });
  await cluster.rounds(1);
  cluster.skip(2 * wrongDaysMax * realDayMs);
  await cluster.rounds(2);
  await operator.recover();
  if (cluster.settings.tombstones === "in little room") return;
  for (const id of cluster.running) {
    const { entries } = cluster.world.node(id)!.table!.metrics();
    if (entries !== 0) throw new Violation("tombstones", `${id} still has ${entries} entries.`);
  }
}

/**
 * Absences, backups, selective faults and wrong clocks, within and beyond the life of tombstones: `npm run simulate -- dht-absences`. No removed
 * value may return, no acknowledged value may vanish, and in a calm world, no node may stop.
 */
export const suite: Suite<Node, Step> = {
  name: "dht-absences",
  nodes: 8,
  settings: {
    scenes: ["calm", "wild"],
    kind: ["plain", "plain", "merge", "siblings"],
    copies: [3, 3, 3, 3, 3, 1, 2, 5],
    others: [0, 1, 2],
    members: ["list", "function", "function"],
    tombstones: ["by default", "by default", "by default", "for an hour", "in little room"],
    whenAwayTooLong: ["stop", "stop", "discard"],
    clocks: ["right", "one wrong"],
  },
  faults: ["duplicate", "reorder"],
  calls: 3,
  node: () => ({}),
  workload: {
    draw: (random) => ({ op: "scene", seed: random.between(0, 999_999) }),
    perform: () => undefined,
  },
  exceptions: {
    "inherited-expiry":
      "A value expired late or early, after it was copied from a node whose clock had jumped.",
    "clock-order":
      "With a wrong clock, a stand-in's write and a lost holder's write were ordered by their dates.",
    "stand-in-room": "With one copy, a key returned after its stand-in had no room for the tombstone.",
    "disputed-expiry": "A read failed, because a wrong clock left no majority that agreed on an expiry.",
    stopped: "A node stopped after it had been away for longer than tombstones are kept.",
    "accepted-loss": "After `acceptLoss()`, a write that only the lost nodes had counts as failed.",
    discarded:
      'With "discard", a table that was founded apart lost values that are older than all tombstones.',
  },
  script({ settings, steps }) {
    const operator = new Operator(settings as unknown as Settings);
    const { cluster, callers } = operator;
    return {
      machines: [reader],
      history: callers.history,
      world: { start: (host) => cluster.open(host) },
      async run(stage) {
        cluster.stage = stage;
        try {
          await begin(operator);
          const calls = steps.flatMap((step) => ("call" in step ? (step.call as Step) : []));
          for (const call of calls) await play(operator, call);
          if (settings?.scenes === "wild") for (const call of calls) await playSelective(operator, call);
          await end(operator);
        } catch (error) {
          if (stage.stop()) return;
          const kind = error instanceof Violation ? error.kind : "call failed";
          stage.violate(kind, [(error as Error).message, "Steps:", ...cluster.story].join("\n"));
        }
      },
    };
  },
};
