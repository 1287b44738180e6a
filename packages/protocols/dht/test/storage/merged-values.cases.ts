import test from "ava";
import * as fc from "fast-check";
import { identifierBits, isUpTo, straight } from "../../src/core/identifiers.ts";
import { combine } from "../../src/core/storage/entry.ts";
import { Horizons } from "../../src/core/storage/horizons.ts";
import { mergeUndeleted } from "../../src/core/storage/merged-values.ts";
import { contentOf, mergeSiblings, replacing } from "../../src/core/storage/siblings.ts";
import { unknownSince } from "../../src/core/storage/unknown-writes.ts";
import { entryOf, replicaOf } from "../support/replicas.ts";

const merge = mergeUndeleted((later, earlier) => Uint8Array.from(new Set([...later, ...earlier])).sort());
const stamp = (wallMs) => entryOf("k", wallMs).stamp;
/** A put of the item `wallMs`. */
const put = (wallMs, more) =>
  entryOf("k", wallMs, { value: Uint8Array.of(wallMs), since: stamp(wallMs), ...more });
const undated = (wallMs) => put(wallMs, { since: undefined });
const deletion = (wallMs, more) => entryOf("k", wallMs, { value: new Uint8Array(0), deleted: true, ...more });
const confirms = (wallMs) => ({ after: stamp(wallMs), confirmed: stamp(wallMs) });
const merged = (...entries) => entries.reduce((one, other) => combine(one, other, merge));
const itemsOf = (...entries) => [...merged(...entries).value];

test("only a confirmed deletion removes a value into which a later put was merged", (t) => {
  for (const first of [put(1), undated(1)]) {
    const both = merged(first, put(9));
    t.deepEqual([itemsOf(both, deletion(2)), itemsOf(both, deletion(3, confirms(2)))], [[1, 9], []]);
  }
});

test("a put after a confirmed deletion survives, although the removed value had a later timestamp", (t) => {
  const [both, mark, later] = [merged(put(1), put(9)), deletion(3, confirms(2)), put(4, confirms(2))];
  for (const order of [
    [both, mark, later],
    [later, both, mark],
    [mark, later, both],
  ])
    t.deepEqual(itemsOf(...order), [4]);
  const replica = replicaOf([merged(both, mark)], { merge });
  t.deepEqual(replica.copy([later]).newer, [], "the writer must not follow that timestamp");
});

test("a merged value is unknown to a replica whose own began later, unless a deletion or an old format explains that", (t) => {
  const since = (held) => unknownSince({ merge }, held, merged(put(2), put(9)));
  t.deepEqual([undefined, put(5), deletion(1)].map(since), [2, 2, 2]);
  for (const held of [
    put(1),
    merged(put(2), put(5)),
    deletion(3),
    put(5, confirms(3)),
    merged(undated(5), put(6)),
  ])
    t.is(since(held), Number.POSITIVE_INFINITY);
});

test("a sibling keeps its date through merges, and is unknown only to a replica that has not seen it", (t) => {
  const dot = (writer) => ({ writer, number: 1 });
  const write = (writer, wallMs, ...seen) =>
    entryOf("k", wallMs, contentOf(replacing({ seen: seen.map(dot) }, dot(writer), Uint8Array.of(1))));
  const both = combine(write("a", 2), write("b", 9), mergeSiblings);
  const since = (held) => unknownSince({ siblings: true, merge: mergeSiblings }, held, both);
  t.deepEqual([undefined, write("c", 5), write("c", 5, "a"), both].map(since), [
    2,
    2,
    9,
    Number.POSITIVE_INFINITY,
  ]);
});

test("horizons have the latest date that was raised and not removed, and equal ones have equal checksums", async (t) => {
  const end = 2 ** identifierBits;
  const places = [0, 1, 5, end / 2, end - 1];
  const place = fc.constantFrom(...places);
  const step = fc.record({ after: place, upTo: place, wallMs: fc.nat(3) });
  const ids = places.flatMap((id) => [id, (id + 1) % end]);
  const apply = (horizons, { after, upTo, wallMs }) =>
    wallMs === 0
      ? horizons.without(after, upTo)
      : horizons.raised(straight(after, upTo).map((span) => ({ ...span, wallMs })));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 6 }), (steps) => {
      const horizons = steps.reduce(apply, new Horizons());
      for (const id of ids) {
        const dates = steps.filter(({ after, upTo }) => isUpTo(id, after, upTo)).map(({ wallMs }) => wallMs);
        t.is(horizons.at(id), Math.max(0, ...dates.slice(dates.lastIndexOf(0) + 1)));
      }
      const copy = places.reduce(
        (all, id, i) => all.raised(horizons.within(places.at(i - 1), id)),
        new Horizons(),
      );
      t.is(copy.sum(5, 1), horizons.sum(5, 1));
    }),
  );
});
