import { equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import { type Suite, World } from "@coterie/simulation";
import type { GroupsCall, GroupsNode } from "../groups-suite.ts";
import { places } from "./places.ts";

const registers = ["k1", "k2", "k3"];

/** Three hosts with several groups and constant writes. In the end, all members must have every acknowledged write. */
class GroupsScene {
  readonly world: World<GroupsNode>;
  /** The acknowledged value of each key. A key begins with its group's name. */
  readonly acknowledged: Map<string, number> = new Map();
  broken: string | undefined;
  #next = 1;
  readonly #suite: Suite<GroupsNode, GroupsCall>;

  constructor(seed: number, suite: Suite<GroupsNode, GroupsCall>) {
    this.#suite = suite;
    const invariants = suite.invariants!();
    this.world = new World<GroupsNode>({
      seed,
      nodes: 3,
      start: (host, ids) => suite.node(host, ids, {}),
      disk: { sync: { minMs: 0.5, meanMs: 4 } },
      observe: (node, id) => {
        for (const { check } of invariants) this.broken ??= check(node, id);
      },
    });
  }

  /** Writes to all groups in turn, at two of the hosts. */
  async write(durationMs: number): Promise<void> {
    const end = this.world.now + durationMs;
    while (this.world.now < end) {
      const number = this.#next++;
      const group = registers[number % 3]!;
      const key = `${group}/${number}`;
      this.world.on(this.world.ids[number % 2]!, (node) => {
        const command = { key, value: number, padding: "-".repeat(700) };
        node
          .member(group)
          .propose(command, { timeoutMs: 3_000 })
          .then(
            () => this.acknowledged.set(key, number),
            () => {},
          );
      });
      await this.world.runFor(2);
    }
  }

  /** Runs until every group has a leader. */
  async ready(): Promise<void> {
    const { world } = this;
    const isLed = (id: string): boolean =>
      registers.every((group) => world.node(id)?.members.get(group)?.status().leader != null);
    await world.until(() => world.ids.every(isLed), 10_000);
  }

  async verdict(): Promise<string | undefined> {
    const { world } = this;
    for (const id of world.ids) world.start(id);
    const settled = (): boolean =>
      world.ids.every((id) => world.node(id)) &&
      this.#suite.converged!(world.ids.map((id) => world.node(id)!));
    await world.runFor(3_000);
    if (!(await world.until(settled, 20_000))) return "the groups do not agree, or do not go quiet";
    for (const id of world.ids) {
      for (const [key, number] of this.acknowledged) {
        const member = world.node(id)!.member(key.split("/")[0]!);
        const seen = await member.read(key, { consistency: "stale" });
        if (seen !== number) return `${id} has ${seen} where ${number} was acknowledged`;
      }
    }
    return this.broken;
  }
}

const crashesMax = 30;

/** A crash at points where a host with several groups sends, persists or moves something. */
export function groupsCrashCases(suite: Suite<GroupsNode, GroupsCall>): LogCase[] {
  return [false, true].map((all, index) => ({
    name: `${all ? "all hosts lose" : "one host loses"} power at every point where something is sent, persisted or moved`,
    async run() {
      let acknowledged = 0;
      let crashes = 0;
      const tried = places(crashesMax, index);
      for (const place of tried) {
        const nth = place + 1;
        const scene = new GroupsScene(nth, suite);
        const { world } = scene;
        await scene.ready();
        await scene.write(150);
        const moves = Math.floor(place / 3) % 3 === 2;
        const point = moves ? `${suite.name}:${nth % 2 === 0 ? "before" : "after"}-move` : undefined;
        world.crashAt("n3", point, moves ? 1 : nth, () => {
          crashes++;
          for (const id of all ? world.ids : ["n3"]) {
            world.crash(id);
            world.at(world.now + 300, () => world.start(id));
          }
        });
        await scene.write(200);
        equal(await scene.verdict(), undefined, `crash at point ${nth}`);
        acknowledged += scene.acknowledged.size;
      }
      ok(crashes >= tried.length * 0.8, `only ${crashes} points were reached`);
      ok(
        acknowledged > tried.length * 50,
        `only ${acknowledged} writes were acknowledged: too few to test anything`,
      );
    },
  }));
}
