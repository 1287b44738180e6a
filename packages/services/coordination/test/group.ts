import type { NodeId } from "@coterie/host";
import { World } from "@coterie/simulation";
import { calmRaft } from "../../queue/test/calm-raft.ts";
import { type Coordination, createCoordination } from "../src/index.ts";

const ids = ["n1", "n2", "n3"];

type Lease = { readonly leaseMs?: number };

/** Three nodes in virtual time, and `n4`, which has no vote. */
export class Group {
  readonly world: World<Coordination>;

  /** With all nodes up, and perhaps no leader yet. */
  static async open(
    seed: string,
    rights = false,
    voters = ids,
    lease: Lease = { leaseMs: 3_000 },
  ): Promise<Group> {
    const group = new Group(seed, rights, voters, lease);
    await group.world.until(() => voters.every((id) => group.world.node(id) !== undefined), 10_000);
    return group;
  }

  private constructor(seed: string, rights: boolean, voters: readonly NodeId[], lease: Lease) {
    this.world = new World({
      seed,
      nodes: 4,
      start: (host) =>
        createCoordination(host, {
          log: calmRaft,
          voters,
          votes: voters.includes(host.id),
          rights,
          ...lease,
        }),
    });
  }

  /** Starts something at a node; `settled` says how it ended, once it has. */
  start<Value>(id: NodeId, act: (node: Coordination) => Promise<Value>): { settled?: Value | Error } {
    const ending: { settled?: Value | Error } = {};
    this.world.on(id, (node) => {
      act(node).then(
        (value) => (ending.settled = value),
        (error) => (ending.settled = error),
      );
    });
    return ending;
  }

  /** Does something at a node, and lets time pass until it is done. */
  async ask<Value>(id: NodeId, act: (node: Coordination) => Promise<Value>): Promise<Value> {
    const ending = this.start(id, act);
    await this.world.until(() => "settled" in ending, 60_000);
    if (ending.settled instanceof Error) throw ending.settled;
    return ending.settled as Value;
  }

  get leader(): NodeId | null {
    for (const id of ids) {
      const leader = this.world.node(id)?.log.status().leader;
      if (leader) return leader;
    }
    return null;
  }
}
