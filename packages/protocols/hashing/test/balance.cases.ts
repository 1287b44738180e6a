import test from "ava";
import {
  AnchorHash,
  HashRing,
  JumpHash,
  MAGLEV_LARGE,
  Maglev,
  MultiProbe,
  type Placement,
  Rendezvous,
  SkeletonRendezvous,
  shares,
} from "../src/index.ts";
import { countKeys, nodeIds, subjects } from "./strategies.ts";

const SEEDS = 4;
const NODES = 25;
const KEYS = 5_000;

/** Pearson's statistic of the counts, for the expected shares. */
function chiSquared(counts: ReadonlyMap<string, number>, share: (id: string) => number): number {
  let sum = 0;
  for (const [id, count] of counts) sum += (count - KEYS * share(id)) ** 2 / (KEYS * share(id));
  return sum;
}

/**
 * The sum of the statistics of many seeds is chi-squared with the sum of all degrees of freedom, which is nearly normal.
 * Fails beyond 4.5 deviations on either side: for shares that are too uneven, and for those too even to be random.
 */
function assertRandom(t: import("ava").ExecutionContext, total: number, degrees: number): void {
  const deviations = (total - degrees) / Math.sqrt(2 * degrees);
  t.true(Math.abs(deviations) < 4.5, `chi-squared is ${deviations.toFixed(1)} deviations from its mean`);
}

const exact: Record<string, (seed: number) => Placement> = {
  rendezvous: (seed) => new Rendezvous(nodeIds(NODES), { seed }),
  jump: (seed) => new JumpHash(nodeIds(NODES), { seed }),
  anchor: (seed) => new AnchorHash(nodeIds(NODES), { capacity: 60, seed }),
  skeleton: (seed) => new SkeletonRendezvous(nodeIds(NODES), { seed }),
};

for (const [name, make] of Object.entries(exact)) {
  test(`${name}: every node gets a key with the same probability (chi-squared over ${SEEDS} seeds)`, (t) => {
    let total = 0;
    for (let seed = 0; seed < SEEDS; seed++)
      total += chiSquared(countKeys(make(seed), KEYS), () => 1 / NODES);
    assertRandom(t, total, SEEDS * (NODES - 1));
  });
}

test(`ring and Maglev: nodes get keys in proportion to their shares (chi-squared over ${SEEDS} seeds)`, (t) => {
  for (const make of [
    (seed: number) => new HashRing(nodeIds(NODES), { seed, virtualNodes: 64, arcs: 16_384 }),
    (seed: number) => new Maglev(nodeIds(NODES), { seed, table: 4099 }),
  ]) {
    let total = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const placement = make(seed);
      const share = shares(placement);
      total += chiSquared(countKeys(placement, KEYS), (id) => share.get(id)!);
    }
    assertRandom(t, total, SEEDS * (NODES - 1));
  }
});

test("ring: the standard deviation of shares is about 1 / sqrt(2 virtualNodes) over 4 seeds", (t) => {
  for (const virtualNodes of [64, 256]) {
    let squares = 0;
    for (let seed = 0; seed < 4; seed++) {
      const ring = new HashRing(nodeIds(NODES), { seed, virtualNodes, arcs: 65_536 });
      for (const share of shares(ring).values()) squares += (share * NODES - 1) ** 2;
    }
    const deviation = Math.sqrt(squares / 4 / NODES);
    const expected = 1 / Math.sqrt(2 * virtualNodes);
    t.true(deviation > 0.8 * expected && deviation < 1.2 * expected, `${deviation} for ${virtualNodes}`);
  }
});

test("ring: of 100 nodes with 200,000 keys, the busiest has at most 8 % more than the mean", (t) => {
  const counts = countKeys(new HashRing(nodeIds(100)), 200_000);
  t.true(Math.max(...counts.values()) / 2000 <= 1.08, String(Math.max(...counts.values()) / 2000));
});

test("Maglev: shares differ by no more than two table entries, or 1 % of the large table", (t) => {
  for (const table of [65_537, MAGLEV_LARGE]) {
    const share = [...shares(new Maglev(nodeIds(100), { table })).values()];
    t.true((Math.max(...share) - Math.min(...share)) * table < 2.01);
  }
});

test("multi-probe: more probes lower the peak load", (t) => {
  const peak = (probes: number): number => {
    let sum = 0;
    for (let seed = 0; seed < 2; seed++) {
      sum +=
        Math.max(...countKeys(new MultiProbe(nodeIds(50), { probes, seed }), 50_000).values()) / 1000 / 2;
    }
    return sum;
  };
  // With one probe, the peak is the largest of 50 gaps. The other limits include 8 % for random variation.
  t.true(peak(1) > 3);
  t.true(peak(5) < 1.45);
  t.true(peak(21) < 1.18);
});

test("jump: consecutive integers are distributed evenly", (t) => {
  const jump = new JumpHash(nodeIds(10));
  const counts = new Map<string, number>();
  for (let key = 0; key < 100_000; key++) counts.set(jump.owner(key), (counts.get(jump.owner(key)) ?? 0) + 1);
  for (const count of counts.values()) t.true(Math.abs(count - 10_000) < 450);
});

for (const { name, make, weighted } of subjects) {
  if (!weighted) continue;
  test(`${name}: shares are in proportion to weights`, (t) => {
    const weights = [0.5, 1, 1, 2, 3, 4.5];
    const nodes = weights.map((weight, i) => ({ id: `n${i}`, weight }));
    const total = weights.reduce((a, b) => a + b);
    const sums = new Array<number>(weights.length).fill(0);
    const seeds = 4;
    for (let seed = 0; seed < seeds; seed++) {
      const counts = countKeys(make(nodes, { seed }), 20_000);
      for (const i of weights.keys()) sums[i] = sums[i]! + counts.get(`n${i}`)! / 20_000 / seeds;
    }
    for (const [i, weight] of weights.entries()) {
      const off = sums[i]! / (weight / total) - 1;
      t.true(Math.abs(off) < 0.06, `n${i} of weight ${weight} is ${(100 * off).toFixed(1)} % off`);
    }
  });
}

test("ring: similar node ids balance as well as others", (t) => {
  for (const prefix of ["10.0.0.", "server-00000000", "a".repeat(64)]) {
    const share = shares(new HashRing(nodeIds(64, prefix), { virtualNodes: 256, arcs: 131_072 }));
    t.true(Math.max(...share.values()) * 64 < 1.2);
    t.true(Math.min(...share.values()) * 64 > 0.8);
  }
});

test("ring: the 257th node, whose index does not fit a byte, gets its keys", (t) => {
  const ring = new HashRing(nodeIds(256), { virtualNodes: 64, arcs: 65_536 });
  const before = countKeys(ring, 20_000);
  ring.add("node-256");
  t.deepEqual(
    countKeys(ring, 20_000),
    countKeys(new HashRing(nodeIds(257).reverse(), { virtualNodes: 64, arcs: 65_536 }), 20_000),
  );
  ring.remove("node-256");
  t.deepEqual(countKeys(ring, 20_000), before);
});
