import type { Host } from "@coterie/node-kit";
import { type Suite, World } from "@coterie/simulation";
import type { RegistersMember as Member } from "../calls.ts";

/** Starts a protocol's members and provides their invariants. */
export type TriedMember = Pick<Suite<Member, never>, "node" | "invariants">;

export interface SceneOptions {
  /** Default: 3. */
  readonly nodes?: number;
  /** Replaces the host that a member is given. */
  readonly lend?: (host: Host) => Host;
}

/** A group with constant writes. In the end, all members must have every acknowledged write. */
export class Scene {
  readonly world: World<Member>;
  readonly acknowledged: Set<number> = new Set();
  broken: string | undefined;
  #next = 1;

  constructor(seed: number, suite: TriedMember, { nodes = 3, lend = (host) => host }: SceneOptions = {}) {
    const invariants = suite.invariants?.() ?? [];
    this.world = new World<Member>({
      seed,
      nodes,
      start: (host, ids) => suite.node(lend(host), ids, {}),
      // With slow syncs, a crash is more likely to reveal a member that responds before its data is durable.
      disk: { sync: { minMs: 0.5, meanMs: 6 } },
      observe: (member, id) => {
        for (const { check } of invariants) this.broken ??= check(member, id);
      },
    });
  }

  get leader(): string | undefined {
    return this.world.ids.find((id) => this.world.node(id)?.status().role === "leader");
  }

  /** Runs until there is a leader. Returns it, or a follower. */
  async choose(which: "leader" | "follower"): Promise<string> {
    await this.world.until(() => this.leader !== undefined, 10_000);
    return which === "leader" ? this.leader! : this.world.ids.find((id) => id !== this.leader)!;
  }

  /** Writes for a while, to every member in turn. */
  async write(durationMs: number): Promise<void> {
    const end = this.world.now + durationMs;
    while (this.world.now < end) {
      const number = this.#next++;
      this.world.on(this.world.ids[number % this.world.ids.length]!, (member) => {
        member.propose({ key: `k${number}`, value: number }, { timeoutMs: 3_000 }).then(
          () => this.acknowledged.add(number),
          () => {},
        );
      });
      await this.world.runFor(4);
    }
  }

  restartAfter(id: string, ms: number): void {
    this.world.at(this.world.now + ms, () => this.world.start(id));
  }

  /** Starts all members and waits until they agree. If they do not, returns a description of the problem. */
  async verdict(): Promise<string | undefined> {
    const { world } = this;
    for (const id of world.ids) {
      world.platter(id).full = false;
      world.platter(id).failingSyncs = 0;
      world.start(id);
    }
    const applied = (): number[] => world.ids.map((id) => world.node(id)?.status().appliedIndex ?? -1);
    await world.runFor(3_000);
    if (!(await world.until(() => new Set(applied()).size === 1 && applied()[0]! > 0, 20_000)))
      return `members do not agree: ${applied()}`;
    for (const id of world.ids) {
      for (const number of this.acknowledged) {
        const seen = await world.node(id)!.read(`k${number}`, { consistency: "stale" });
        if (seen !== number) return `${id} has ${seen} where ${number} was acknowledged`;
      }
    }
    return this.broken;
  }
}
