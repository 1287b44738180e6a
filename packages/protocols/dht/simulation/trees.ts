// The network cost of multicast trees, as means over some networks: `npm run nx -- trees @coterie/dht --networks 4`.
import { parseArgs } from "node:util";
import { type Random, seededRandom } from "@coterie/host";
import { identifierOf } from "../src/core/identifiers.ts";
import { KnownRing, placed } from "../src/core/known-ring.ts";
import { parentOf } from "../src/core/multicast/tree.ts";
import { type Costs, costsOf, mean } from "./costs.ts";
import { Topology, transitStub } from "./topology.ts";

const hostCount = 1_000;

/** A transit-stub network whose hosts form a ring. */
export class Hosts {
  readonly #random: Random;
  readonly #network = new Topology();
  readonly #ring: KnownRing;
  readonly #hostOf: ReadonlyMap<string, number>;

  constructor(seed: string) {
    this.#random = seededRandom(seed);
    const hosts = transitStub(this.#network, hostCount, this.#random);
    this.#hostOf = new Map(hosts.map((host) => [`host ${host} ${seed}`, host]));
    this.#ring = KnownRing.of([...this.#hostOf.keys()], 1);
  }

  /** The cost of a message from the root of a random group, on the tree after all joins. */
  costs(group: string, size: number, isNear: boolean): Costs {
    const names = [...this.#hostOf.keys()];
    const members = new Set(size === hostCount ? names : []);
    while (members.size < size) members.add(names[this.#random.between(0, hostCount - 1)]!);
    const id = identifierOf(group);
    const root = this.#ring.successors(id, 1)[0]!.node;
    const at = (name: string): number => this.#hostOf.get(name)!;
    const tree = new Map<number, number>();
    for (const member of members)
      for (let name = member; name !== root && !tree.has(at(name));) {
        const delay = (node: string): number => this.#network.delay(at(name), at(node));
        const parent = parentOf(placed(name), id, this.#ring, isNear ? delay : undefined)!;
        tree.set(at(name), at(parent));
        name = parent;
      }
    return costsOf(this.#network, at(root), tree, [...members].map(at));
  }
}

const figures = {
  stress: (costs: Costs) => costs.stress,
  worst: (costs: Costs) => costs.worstStress,
  rad: (costs: Costs) => costs.rad,
  fanOut: (costs: Costs) => costs.largestFanOut,
} as const;

/** Means over several groups on each network. */
export function meanCosts(
  networks: readonly Hosts[],
  size: number,
  isNear: boolean,
): Readonly<Record<keyof typeof figures, number>> {
  // A tree of all hosts takes long.
  const groups = size === hostCount ? 5 : 20;
  const all = networks.flatMap((network) =>
    Array.from({ length: groups }, (_, i) => network.costs(`group ${i}`, size, isNear)),
  );
  const means = Object.entries(figures).map(([name, figure]) => [name, mean(all.map(figure))]);
  return Object.fromEntries(means) as Record<keyof typeof figures, number>;
}

if (import.meta.main) {
  const { values } = parseArgs({ options: { networks: { type: "string", default: "4" } } });
  const networks = Array.from({ length: Number(values.networks) }, (_, i) => new Hosts(`network ${i}`));
  const rows = [10, 100, 1_000].flatMap((size) =>
    [false, true].map((isNear) => ({ size, isNear, ...meanCosts(networks, size, isNear) })),
  );
  console.table(rows);
}
