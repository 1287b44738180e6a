import { seededRandom } from "@coterie/host";
import test from "ava";
import { costsOf, mean } from "../../simulation/costs.ts";
import { smallWorld, Topology } from "../../simulation/topology.ts";
import { Hosts, meanCosts } from "../../simulation/trees.ts";

test("a tree of four hosts, computed by hand: stress 2, stretch 1.5, cost 85", (t) => {
  const network = new Topology();
  const [a, b, c, d, ra, rb, rc, rd] = Array.from({ length: 8 }, () => network.add()) as [
    number,
    number,
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  for (const [host, router] of [
    [a, ra],
    [b, rb],
    [c, rc],
    [d, rd],
  ] as const)
    network.connect(host, router, 1);
  network.connect(ra, rb, 7);
  network.connect(rb, rc, 40);
  network.connect(ra, rc, 30);
  network.connect(rc, rd, 5);
  const tree = new Map([
    [b, a],
    [d, a],
    [c, b],
  ]);
  const costs = costsOf(network, a, tree, [b, c, d]);
  t.deepEqual(costs.stretches, [1, 1.5, 1]);
  t.is(costs.stress, 11 / 7);
  t.is(costs.worstStress, 2);
  t.is(costs.treeCost, 85);
});

const networks = [new Hosts("network 0")];

// Computed by another program on its own network. A mean over five groups of 1,000 depends on where their roots are: over ten
// networks the RAD varies from 5.1 to 6.9, with a mean of 5.9, and the fan-out from 18 to 25.
for (const { size, isNear, ...expected } of [
  { size: 10, isNear: false, stress: 2.2, rad: 6.3, fanOut: 5 },
  { size: 10, isNear: true, stress: 1.9, rad: 3.6, fanOut: 5 },
  { size: 1_000, isNear: false, stress: 4.1, rad: 6.9, fanOut: 26 },
  { size: 1_000, isNear: true, stress: 2.9, rad: 3.2, fanOut: 18 },
])
  test(`groups of ${size} among 1,000 hosts have the expected cost, with ${isNear ? "near fingers" : "plain fingers"} [slow]`, (t) => {
    const seen = meanCosts(networks, size, isNear);
    for (const [name, wanted] of Object.entries(expected)) {
      const off = Math.abs(seen[name as keyof typeof expected] / wanted - 1);
      t.true(off < 0.16, `${name}: ${JSON.stringify(seen)}`);
    }
  });

// 1,000 routers with 6 links each: the mean path length, by the share of rewired links.
for (const [probability, expected] of [
  [0, 83.8],
  [0.01, 15.9],
  [0.1, 6.4],
  [1, 4.1],
] as const)
  test(`a small world with ${100 * probability} % of its links rewired: paths of ${expected} hops`, (t) => {
    const ways = Array.from({ length: 5 }, (_, seed) => {
      const topology = new Topology();
      const routers = smallWorld(topology, 1_000, 6, probability, seededRandom(seed));
      t.is(topology.links.length, 3_000);
      const from = routers.filter((_, i) => i % 50 === 0);
      return mean(from.flatMap((one) => routers.map((other) => topology.delay(one, other))));
    });
    t.true(Math.abs(mean(ways) / expected - 1) < 0.1, `${ways}`);
  });
