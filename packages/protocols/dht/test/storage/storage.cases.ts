import test from "ava";
import * as fc from "fast-check";
import { identifierBits, identifierOf, isUpTo } from "../../src/core/identifiers.ts";
import { MemberPlacement } from "../../src/core/placement/member-placement.ts";
import { RangeSet } from "../../src/core/placement/range-set.ts";
import { RingPlacement } from "../../src/core/placement/ring-placement.ts";
import { EntryStore } from "../../src/core/storage/entry-store.ts";
import { FailedWrites } from "../../src/core/storage/failed-writes.ts";
import {
  contentOf,
  contextOf,
  Dots,
  join,
  replacing,
  seenIn,
  siblingsIn,
} from "../../src/core/storage/siblings.ts";
import { seenFromText } from "../../src/node/seen.ts";

const end = 2 ** identifierBits;
/** Few places, some of them at zero and at the end, so that arcs meet. */
const place = fc.oneof(
  fc.constantFrom(0, 1, end / 2, end - 1),
  fc.nat(9).map((i) => i * 2 ** 45),
);
const arc = fc.tuple(place, place);

test("a range set contains what was added and not removed after that", async (t) => {
  const steps = fc.array(fc.tuple(fc.boolean(), arc), { maxLength: 8 });
  await fc.assert(
    fc.property(steps, arc, (changes, [after, upTo]) => {
      let ownedRanges = new RangeSet();
      for (const [adds, [from, to]] of changes)
        ownedRanges = adds ? ownedRanges.with(from, to) : ownedRanges.without(from, to);
      const has = (id: number): boolean =>
        changes.findLast(([, [from, to]]) => isUpTo(id, from, to))?.[0] ?? false;
      // Between two places nothing changes, so one identifier is enough.
      const places = [0, 1, end / 2, end - 1, ...Array.from({ length: 10 }, (_, i) => i * 2 ** 45)];
      const ids = places.flatMap((id) => [id, (id + 1) % end]);
      for (const id of ids) t.is(ownedRanges.has(id), has(id), `${id}`);
      t.is(ownedRanges.covers(after, upTo), ids.filter((id) => isUpTo(id, after, upTo)).every(has));
    }),
  );
});

test("two stores have the same sum over a range if they have the same versions there", (t) => {
  const [one, other] = [new EntryStore(), new EntryStore()];
  const put = (store: EntryStore, i: number, wallMs: number) =>
    store.put({
      key: `key ${i}`,
      value: new Uint8Array(1),
      deleted: false,
      stamp: { wallMs, logical: 0, writer: "a" },
      after: undefined,
    });
  for (let i = 0; i < 10_000; i++) put(one, i, 1);
  for (let i = 9_999; i >= 0; i--) put(other, i, i % 3);
  for (let i = 0; i < 10_000; i++) put(other, i, 1);
  for (let i = 0; i < 10_000; i++) if (i % 3 === 2) one.put(other.get(`key ${i}`) as never);
  t.deepEqual(one.sum(5, 5), other.sum(5, 5));
  t.is(one.sum(5, 5).count, 10_000);
  t.false(put(one, 7, 0), "what is older changes nothing");
  put(one, 7, 9);
  const id = identifierOf("key 7");
  t.notDeepEqual(one.sum(id - 1, id), other.sum(id - 1, id));
  t.deepEqual(one.sum(id, id - 1), other.sum(id, id - 1));
  t.deepEqual(
    [...one.within(id - 1, id)].map(({ entry }) => entry.key),
    ["key 7"],
  );
  one.drop("key 7");
  t.is(one.sum(0, 0).count, 9_999);
});

test("siblings: after all writes only values remain that no writer had seen, in any order of merging", async (t) => {
  const replica = fc.nat(2);
  const steps = fc.array(
    fc.record({ writer: fc.nat(1), at: replica, seen: fc.option(fc.nat(9)), from: replica }),
    { maxLength: 12 },
  );
  await fc.assert(
    fc.property(steps, (writes) => {
      const replicas = [0, 1, 2].map(() => ({ siblings: siblingsIn(undefined), known: new Set<number>() }));
      const dots = [new Dots("a", 1), new Dots("b", 1)];
      /** The contexts returned to readers, with all writes up to that time. */
      const answers: { seen: ReturnType<typeof contextOf>; known: ReadonlySet<number> }[] = [];
      for (const [i, { writer, at, seen, from }] of writes.entries()) {
        const [target, source] = [replicas[at]!, replicas[from]!];
        answers.push({ seen: contextOf(source.siblings), known: new Set(source.known) });
        const answer = answers[Math.min(seen ?? i, i)]!;
        const there = replicas.map(({ siblings }) => siblings).reduce(join);
        dots[writer]!.begin("key");
        const dot = dots[writer]!.next("key", seenIn(there), seenIn(answer.seen), 0);
        dots[writer]!.end("key");
        target.siblings = join(target.siblings, replacing(answer.seen, dot, new Uint8Array([i])));
        for (const one of [i, ...answer.known]) target.known.add(one);
        if (seen === null) {
          source.siblings = join(target.siblings, source.siblings);
          for (const one of target.known) source.known.add(one);
        }
      }
      const replaced = new Set(
        answers.flatMap((_, i) => [...answers[Math.min(writes[i]!.seen ?? i, i)]!.known]),
      );
      const left = writes.flatMap((_, i) => (replaced.has(i) ? [] : [i]));
      const [one, other] = [replicas, replicas.toReversed()].map((all) =>
        all.map(({ siblings }) => siblings).reduce(join),
      );
      t.deepEqual(
        one!.values.map(({ value }) => value[0]!).toSorted((a, b) => a - b),
        left,
      );
      t.deepEqual(contentOf(one!), contentOf(other!));
    }),
  );
});

test("siblings: a seen without an id is valid for any key", (t) => {
  const { seen } = seenFromText("a", "CgoKBWEjMS4wEOgH");
  t.deepEqual(seen, [{ writer: "a#1.0", number: 1_000 }]);
});

test("siblings: a node forgets its oldest failed writes once their contexts fill the room", (t) => {
  const failed = new FailedWrites();
  const seen = [{ writer: "b".repeat(60_000), number: 1 }];
  const blocks = (key: string): boolean => failed.blocks(key, "a", new Map());
  for (let number = 1; number <= 100; number++) failed.add("0", { writer: "a", number }, seen);
  t.true(blocks("0"));
  for (let i = 1; i <= 100; i++) failed.add(`${i}`, { writer: "a", number: 1 }, seen);
  t.deepEqual(["0", "50", "100"].map(blocks), [false, true, true]);
});

test("siblings: a write that has not seen the last one of its node gets another writer id", (t) => {
  const dots = new Dots("a", 1);
  const nothing = new Map<string, number>();
  for (let i = 0; i < 2; i++) dots.begin("key");
  const first = dots.next("key", nothing, nothing, 0);
  dots.end("key");
  const second = dots.next("key", nothing, nothing, 0);
  t.not(second.writer, first.writer);
  dots.end("key");
  dots.begin("key");
  const seen = new Map([first, second].map(({ writer, number }) => [writer, number]));
  t.is(dots.next("key", seen, seen, 0).writer, first.writer);
});

const nodes = Array.from({ length: 12 }, (_, i) => `n${i}`);
const placement = (self: string, members: readonly string[], zones = 12) =>
  new MemberPlacement({ self, copies: 3, zoneOf: (id) => `${Number(id.slice(1)) % zones}` }, members);

test("a node owns exactly the arcs whose owners include it, for any history of members and any zones [slow]", (t) => {
  for (const zones of [12, 4, 3, 2, 1])
    for (const count of [1, 2, 3, 4, 12]) {
      const members = nodes.slice(0, count);
      const seen = placement("n0", nodes.slice(0, 6), zones).with(members);
      const other = placement("n5", members, zones);
      for (let i = 0; i < 200; i++) {
        const id = identifierOf(`key ${i}`);
        const owners = seen.arcOf(id).owners;
        t.is(new Set(owners).size, Math.min(3, count));
        t.is(new Set(owners.map((node) => Number(node.slice(1)) % zones)).size, Math.min(3, count, zones));
        t.is(seen.ownedRanges.has(id), owners.includes("n0"));
        t.deepEqual(owners, other.arcOf(id).owners);
      }
    }
});

test("the owners before a node joined are among the candidates", (t) => {
  for (const zones of [12, 5, 3, 2]) {
    const now = placement("n0", nodes, zones);
    for (const young of nodes) {
      const before = now.with(nodes.filter((node) => node !== young));
      const ids = Array.from({ length: 60 }, (_, i) => identifierOf(`key ${i}`));
      const missed = ids.filter(
        (id) => !before.arcOf(id).owners.every((owner) => now.candidates(id).includes(owner)),
      );
      t.deepEqual(missed, [], `${zones} zones, ${young} came`);
    }
  }
});

const copies = 3;
const successors = 4;
const places = Array.from({ length: 200 }, (_, i) => identifierOf(`key ${i}`));

/** A ring whose pointers are all correct, and the placement that each node computes. */
function ringOf(count: number, isLeaving = false) {
  const nodes = Array.from({ length: count }, (_, i) => `n${i}`).sort(
    (a, b) => identifierOf(a) - identifierOf(b),
  );
  const at = (i: number) => nodes.at(i % count)!;
  const ownersOf = (id: number) => {
    const first = nodes.findIndex((node) => identifierOf(node) >= id);
    return Array.from({ length: copies }, (_, i) => at(Math.max(first, 0) + i));
  };
  const views = nodes.map((self, i) => {
    const known = Array.from({ length: successors }, (_, j) => j + 1);
    const neighbours = { before: known.map((j) => at(i - j)), after: known.map((j) => at(i + j)) };
    return new RingPlacement({ self, copies }, neighbours, isLeaving);
  });
  return { views, ownersOf };
}

for (const count of [3, 4, 5, 6, 20])
  test(`${count} nodes on a ring: each computes the right owners, or none`, (t) => {
    const { views, ownersOf } = ringOf(count);
    for (const view of views)
      for (const id of places) {
        t.is(view.ownedRanges.has(id), ownersOf(id).includes(view.self));
        const arc = view.arcOf(id);
        if (arc) t.deepEqual(arc.owners, ownersOf(id));
      }
  });

test("a node that leaves a ring owns nothing, and knows the new owners", (t) => {
  const { views, ownersOf } = ringOf(20, true);
  for (const view of views) {
    t.deepEqual(view.arcs, []);
    for (const id of places) {
      const arc = view.arcOf(id);
      if (arc === undefined) continue;
      t.false(arc.candidates.includes(view.self));
      t.deepEqual(
        arc.owners.slice(0, 2),
        ownersOf(id)
          .filter((node) => node !== view.self)
          .slice(0, 2),
      );
    }
  }
});
