// Placements that have changed many times are compared with new ones, also if the hashes of their nodes collide.
import test from "ava";
import {
  AnchorHash,
  HashingError,
  HashRing,
  Maglev,
  MultiProbe,
  murmur3,
  Partitions,
  Rendezvous,
  SkeletonRendezvous,
} from "../src/index.ts";

const hashes = Array.from({ length: 64 }, (_, i) => i * 2 ** 26 + i * 999_983);
const draw = (step, count) => murmur3.integer(step, count) % count;
const ownersIn = (placement) => hashes.map((hash) => placement.ownerAt(hash)).join();
const listsIn = (placement, count) => hashes.map((hash) => placement.ownersAt(hash, count)).join();
/** Gives all nodes one of three hashes, so that ties decide. */
const colliding = { name: "colliding", bytes: (bytes) => murmur3.integer(bytes.at(-1) % 3, 0) };

const strategies = {
  ring: (nodes, hash) => new HashRing(nodes, { hash, virtualNodes: 5, arcs: 256 }),
  rendezvous: (nodes, hash) => new Rendezvous(nodes, { hash }),
  skeleton: (nodes, hash) => new SkeletonRendezvous(nodes, { hash }),
  maglev: (nodes, hash) => new Maglev(nodes, { hash, table: 101 }),
  "multi-probe": (nodes, hash) => new MultiProbe(nodes, { hash, probes: 3, virtualNodes: 2 }),
  partitions: (nodes, hash) => new Partitions(new Rendezvous(nodes, { hash }), { partitions: 20 }),
};

for (const [name, make] of Object.entries(strategies))
  test(`${name}: after each change, the owners are those of a new placement`, (t) => {
    for (const hash of [murmur3, colliding])
      for (const [count, weights] of [
        [4, [1, 1, 1, 40]],
        [40, [1]],
        [40, [0.001, 0.3, 1, 7]],
      ]) {
        const placement = make([], hash);
        for (let step = 0; step < 40; step++) {
          const id = `n${draw(step, count)}`;
          if (placement.has(id)) placement.remove(id);
          else placement.add({ id, weight: weights[draw(step + 99, weights.length)] });
          if (placement.size === 0) continue;
          const fresh = make(placement.nodes().toReversed(), hash);
          const where = `${hash.name}, ${weights}, step ${step}`;
          t.is(ownersIn(placement), ownersIn(fresh), where);
          t.is(placement.fingerprint(), fresh.fingerprint(), where);
          if (step % 8 < 7) continue;
          t.is(listsIn(placement, 1), ownersIn(placement), where);
          t.is(listsIn(placement, 3), listsIn(fresh, 3), where);
          t.is(new Set(placement.ownersAt(step, 99)).size, placement.size, where);
        }
      }
  });

test("anchor: each change moves only the keys of its node, and a saved state restores that moment", (t) => {
  const anchor = new AnchorHash(["first"], { capacity: 13, seed: 5 });
  const saved = [];
  for (let step = 0; step < 200; step++) {
    const [id, before] = [`n${draw(step, 12)}`, ownersIn(anchor).split(",")];
    if (anchor.has(id)) anchor.remove(id);
    else anchor.add({ id, zone: `z${step % 2}` });
    const after = ownersIn(anchor).split(",");
    t.true(
      after.every((owner, i) => anchor.has(owner) && [owner, id].includes(owner === id ? id : before[i])),
    );
    saved.push([anchor.state(), `${after} ${anchor.fingerprint()}`]);
  }
  for (const [state, expected] of saved) {
    const restored = AnchorHash.restore(state, { seed: 5 });
    t.is(`${ownersIn(restored)} ${restored.fingerprint()}`, expected);
  }
});

test("a node that is refused leaves no trace", (t) => {
  for (const [placement, node] of [
    [new Maglev([..."abc"], { table: 3 }), "d"],
    [new AnchorHash([..."ab"], { capacity: 2 }), "d"],
    [new AnchorHash([..."ab"], { capacity: 3 }), { id: "d", weight: 2 }],
    [new MultiProbe([..."ab"], { virtualNodes: 1_024 }), { id: "d", weight: 65 }],
  ]) {
    const describe = () => [
      placement.size,
      placement.fingerprint(),
      placement.state?.(),
      ownersIn(placement),
    ];
    const before = describe();
    t.throws(() => placement.add(node), { instanceOf: HashingError });
    t.deepEqual(describe(), before);
  }
});
