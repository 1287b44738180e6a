import type { NodeId } from "@coterie/host";
import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { serveClients, unsteadyLink } from "../../simulation/gateways.ts";
import { type Coordination, createCoordination } from "../../src/index.ts";
import { remoteCoordination } from "../../src/remote.ts";

const ids = ["n1", "n2", "n3"];

type Lease = { readonly leaseMs?: number };

/** Three nodes in virtual time, and `n4`, which has no vote. */
export class Group {
  world: World<Coordination>;
  voters: readonly NodeId[];

  /** With all nodes up, and perhaps no leader yet. */
  static async open(
    seed: string,
    rights = false,
    voters = ids,
    lease: Lease = { leaseMs: 3_000 },
  ): Promise<Group> {
    const start = (host) =>
      createCoordination(host, { log: calmRaft, voters, votes: voters.includes(host.id), rights, ...lease });
    const group = Object.assign(new Group(), { voters, world: new World({ seed, nodes: 4, start }) });
    await group.world.until(() => voters.every((id) => group.world.node(id) !== undefined), 10_000);
    return group;
  }

  /** The name of a node in the group's sessions. */
  nameOf(id: NodeId): string {
    return this.world.node(id).log.status().id;
  }

  /** Cuts a node off from all others, until the returned function is called. */
  isolate(id: NodeId): () => void {
    return this.world.partition(
      [id],
      this.world.ids.filter((other) => other !== id),
    );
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
    for (const id of this.voters) {
      const leader = this.world.node(id)?.log.status().leader;
      if (leader) return leader;
    }
    return null;
  }
}

/** `n1` to `n4` are clients of the members `g1` to `g3`. By default, their connections are cut again and again. */
export class Clients extends Group {
  links = new Map();
  gateways = new Map();

  static open(seed, _rights = false, voters = ids, lease = { leaseMs: 3_000 }) {
    return Clients.with({ seed, members: voters.length, lease, cutMs: 400 });
  }

  static async with({ seed, members = 1, lease = { leaseMs: 3_000 }, cutMs = Infinity, accessOf }) {
    const group = new Clients();
    const voters = ["g1", "g2", "g3"].slice(0, members);
    const start = async (host) => {
      if (voters.includes(host.id)) {
        const member = await createCoordination(host, { log: calmRaft, voters, ...lease });
        group.gateways.set(host.id, serveClients(host, member, accessOf));
        return member;
      }
      const link = unsteadyLink(host, voters, cutMs);
      group.links.set(host.id, link);
      await link.call("ping", null);
      const own = { id: link.id, clock: host.clock, warn: (text) => host.warn(text) };
      return remoteCoordination(own, link, lease);
    };
    const nodes = [...voters, ...ids, "n4"];
    Object.assign(group, { voters, world: new World({ seed, nodes, start }) });
    await group.world.until(() => nodes.every((id) => group.world.node(id)) && group.leader !== null, 20_000);
    return group;
  }
}

/** Declares a test for nodes, and the same test for clients. */
export function contract(title, run) {
  test(title, (t) => run(t, Group));
  test(`through clients: ${title}`, (t) => run(t, Clients));
}
