// Records which nodes have led a group, and through which nodes the calls of each process have gone.
import type { NodeId } from "@coterie/host";
import type { World } from "@coterie/simulation";
import type { GroupStatus } from "../../src/index.ts";
import type { Process } from "./processes.ts";

export class Roles {
  /** When each node was last seen as the leader of a group. A leader keeps its role here until it has a successor. */
  readonly ledAt: Map<NodeId, number> = new Map();
  readonly #world: World<Process>;
  /** For each process, the nodes that pass its calls on, and until when. */
  readonly #relays: Map<NodeId, Map<NodeId, number>> = new Map();
  readonly #gateways: Map<NodeId, { dialed?: NodeId; admitted?: NodeId }> = new Map();
  readonly #leaders: Map<string, readonly NodeId[]> = new Map();
  /** The groups, as each node sees them. */
  #views: GroupStatus[] = [];
  #isFounded = false;

  constructor(world: World<Process>) {
    this.#world = world;
  }

  observe(machines: readonly NodeId[]): void {
    const world = this.#world;
    const leaders = new Map<string, NodeId[]>();
    this.#views = [];
    for (const id of machines) {
      this.#isFounded ||= world.node(id)?.application !== undefined;
      for (const [name, group] of Object.entries(world.node(id)?.node?.status().groups ?? {})) {
        const { leader, voters, lastIndex } = group;
        if (world.isPaused(id) && leader !== id) continue;
        if (leader) leaders.set(name, [...(leaders.get(name) ?? []), leader]);
        if (voters.length > 0) this.#views.push(group);
        // A node asks any member of a shard that it does not hold.
        if (name.startsWith("store") && lastIndex === 0) for (const voter of voters) this.#relay(id, voter);
      }
    }
    for (const [name, ids] of leaders) this.#leaders.set(name, ids);
    for (const id of [...this.#leaders.values()].flat()) this.ledAt.set(id, world.now);
  }

  connect(client: NodeId, node: NodeId, stage: "dialed" | "admitted"): void {
    const before = this.#gateways.get(client) ?? {};
    if (before[stage]) this.#relay(client, before[stage]);
    this.#gateways.set(client, { ...before, [stage]: node });
  }

  /** The gateways of these processes since a time, and the members of shards to which calls were forwarded. */
  relaysOf(ids: readonly NodeId[], time: number): NodeId[] {
    const next = (id: NodeId): NodeId[] => [
      ...Object.values(this.#gateways.get(id) ?? {}),
      ...[...(this.#relays.get(id) ?? [])].flatMap(([node, until]) => (until >= time ? node : [])),
    ];
    return ids.flatMap(next).flatMap((id) => [id, ...next(id)]);
  }

  /** Whether each group has a majority, with its leader, that needs none of these machines and links. Founding needs all. */
  hasMajorities(faulty: readonly (readonly NodeId[])[]): boolean {
    const canAdd = (count: number, chosen: readonly NodeId[], rest: readonly NodeId[]): boolean =>
      !faulty.some((machines) => machines.every((id) => chosen.includes(id))) &&
      (count === 0 || rest.some((id, i) => canAdd(count - 1, [...chosen, id], rest.slice(i + 1))));
    const hasMajority = ({ leader, voters }: GroupStatus): boolean => {
      // A faulty leader is a cause of its own, so only its links count here.
      const isSound = leader && !faulty.some(([id, other]) => id === leader && !other);
      const first = voters.filter((id) => isSound && id === leader);
      const rest = voters.filter((id) => !first.includes(id));
      return canAdd((voters.length >> 1) + 1 - first.length, first, rest);
    };
    return this.#isFounded && this.#views.length > 0 && this.#views.every(hasMajority);
  }

  #relay(id: NodeId, node: NodeId): void {
    this.#relays.set(id, (this.#relays.get(id) ?? new Map()).set(node, this.#world.now));
  }
}
