import test from "ava";
import * as fc from "fast-check";
import { mix } from "../src/hash/mix.ts";
import { type HashFunction, HashRing, murmur3, type Node, planMigration, Rendezvous } from "../src/index.ts";

const ARCS = 256;
const encoder = new TextEncoder();

/** Gives many ids the same points, so that their nodes tie everywhere. */
const colliding: HashFunction = { name: "colliding", bytes: (bytes, seed) => murmur3.bytes(bytes, seed) % 2 };

interface Options {
  readonly arcs: number;
  readonly virtualNodes: number;
  readonly hash: HashFunction;
}

/** The owners of an arc as INTERNALS.md defines them: ranks all nodes, and then spreads them over the zones. */
function plainOwners(nodes: readonly Node[], arc: number, count: number, options: Options): string[] {
  const { arcs, virtualNodes, hash } = options;
  const at = ((arc + 0.5) * virtualNodes) / arcs;
  const costs = nodes.map(({ id, weight = 1, zone }) => {
    const first = hash.bytes(encoder.encode(id), 0);
    const second = hash.bytes(encoder.encode(id), 0x9747b28c) | 1;
    const point = (j: number): number =>
      j + (mix(first + Math.imul((j + virtualNodes) % virtualNodes, second)) >>> 0) / 2 ** 32;
    const d = Math.min(...[-1, 0, 1].map((side) => Math.abs(point(Math.floor(at) + side) - at)));
    const within = d <= 0.5 ? 2 * d - (4 / 3) * d ** 3 : 1 - (4 / 3) * (1 - d) ** 3;
    return { id, zone, cost: -Math.log(1 - within) / weight };
  });
  return spread(costs.sort((a, b) => a.cost - b.cost || (a.id < b.id ? -1 : 1))).slice(0, count);
}

function spread(ranked: readonly Node[]): string[] {
  const met = new Map<string, number>();
  const rounds = ranked.map(({ id, zone = `own ${id}` }) => {
    met.set(zone, (met.get(zone) ?? 0) + 1);
    return { id, round: met.get(zone)! };
  });
  return rounds.sort((a, b) => a.round - b.round).map(({ id }) => id);
}

const hashOf = (arc: number, arcs: number): number => arc * (2 ** 32 / arcs);

const node = fc.record({
  id: fc.constantFrom(..."abcdefghijklmnopqrstuvwx"),
  weight: fc.constantFrom(1, 1, 1, 0.5, 2, 7, 1000),
  zone: fc.constantFrom(undefined, "east", "east", "west"),
});
const nodes = fc.uniqueArray(node, { selector: ({ id }) => id, minLength: 2, maxLength: 20, size: "max" });
const hash = fc.constantFrom(murmur3, murmur3, colliding);

test("a ring has the owners of its definition, whichever arcs were looked up between its changes", async (t) => {
  const options = fc.record({
    arcs: fc.constantFrom(ARCS, 2 ** 18, 2 ** 19),
    virtualNodes: fc.constantFrom(1, 3, 3000, 4096, 4096),
    hash,
  });
  const changes = fc.array(fc.tuple(node, fc.constantFrom(0, 5, 200)), { maxLength: 6 });
  await fc.assert(
    fc.property(nodes, changes, options, fc.integer({ min: 1, max: 6 }), (first, changes, options, count) => {
      const ring = new HashRing([...first, ..."123456789"], options);
      for (const [changed, lookups] of [[first[0]!, 200] as const, ...changes]) {
        if (ring.has(changed.id)) ring.remove(changed.id);
        else ring.add(changed);
        const all = ring.nodes();
        // These arcs lie on both sides of position 0.
        for (let i = 0; i < lookups; i++) {
          const arc = (options.arcs - 128 + ((i * 7) % ARCS)) % options.arcs;
          const at = hashOf(arc, options.arcs);
          const expected = plainOwners(all, arc, count, options);
          if (`${ring.ownerAt(at)} ${ring.ownersAt(at, count)}` !== `${expected[0]} ${expected}`)
            return false;
        }
      }
      return true;
    }),
    { numRuns: 25 },
  );
  t.pass();
});

test("a ring keeps its owners while hundreds of nodes come and go, and while it grows beyond 256 nodes", (t) => {
  const options = { arcs: ARCS, virtualNodes: 2 };
  const ring = new HashRing([..."abcdefghij"], options);
  const keys = Array.from({ length: 1000 }, (_, key) => key);
  for (let i = 0; i < 900; i++) {
    ring.add(`node ${i}`);
    if (i < 600) ring.remove(ring.owner(i));
    if (i % 100 !== 99) continue;
    const fresh = new HashRing(ring.nodes(), options);
    for (let round = 0; round < 5; round++) for (const key of keys) ring.owner(key);
    t.is(keys.map((key) => ring.owner(key)).join(), keys.map((key) => fresh.owner(key)).join());
  }
});

test("a plan between similar rings equals the plan from all of their arcs", async (t) => {
  const options = fc.record({ arcs: fc.constant(1024), virtualNodes: fc.constantFrom(1, 3, 16), hash });
  /** Hides that the placement is a ring. */
  const hidden = (ring: HashRing): HashRing =>
    new Proxy(ring, {
      get: (target, name: keyof HashRing) =>
        typeof target[name] === "function" ? target[name].bind(target) : target[name],
    });
  await fc.assert(
    fc.property(nodes, node, options, fc.integer({ min: 1, max: 5 }), (first, joined, options, replicas) => {
      const before = new HashRing(first, options);
      const after = new HashRing([...first.slice(1).filter(({ id }) => id !== joined.id), joined], options);
      const expected = planMigration(hidden(before), hidden(after), { replicas });
      return JSON.stringify(planMigration(before, after, { replicas })) === JSON.stringify(expected);
    }),
    { numRuns: 40 },
  );
  t.pass();
});

test("few owners are the start of many owners, also with a zone of one node", (t) => {
  const zoned = Array.from({ length: 100 }, (_, i) => ({
    id: `n${i}`,
    zone: i === 0 ? "new" : `zone ${i % 2}`,
  }));
  for (const placement of [new HashRing(zoned), new Rendezvous(zoned)])
    for (let key = 0; key < 10; key++) {
      const all = placement.owners(key, 100);
      t.is(new Set(all).size, 100);
      for (const count of [1, 3, 4, 64, 65])
        t.is(placement.owners(key, count).join(), all.slice(0, count).join());
    }
});

test("of two nodes with the same points, the lighter one wins by its id where their costs round to the same number", (t) => {
  const options = { hash: { name: "constant", bytes: () => 1 } };
  const heavier = { id: "b", weight: 1.9 + Number.EPSILON };
  const pair = [heavier, { id: "a", weight: 1.9 }];
  const withTable = new HashRing([...pair, ..."stuvwxy"], options);
  const hashes = Array.from({ length: 256 }, (_, arc) => hashOf(arc, withTable.cells));
  const expected = hashes.map((at) => withTable.ownersAt(at, withTable.size)[0]);
  t.true(expected.includes("a"));
  t.is(hashes.map((at) => withTable.ownerAt(at)).join(), expected.join());
  const small = { ...options, virtualNodes: 1, arcs: ARCS };
  const plan = planMigration(new HashRing([heavier], small), new HashRing(pair, small));
  t.is(plan.moves[0]?.share, 69 / ARCS);
});
