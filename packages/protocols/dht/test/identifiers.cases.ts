import test from "ava";
import * as fc from "fast-check";
import { after, distance, identifierOf, isBetween, isUpTo } from "../src/core/identifiers.ts";
import { MemberPlacement } from "../src/core/placement/member-placement.ts";

test("intervals go upwards, also across zero", (t) => {
  t.true(isUpTo(5, 3, 5));
  t.false(isUpTo(3, 3, 5));
  t.true(isUpTo(1, 60, 5));
  t.false(isUpTo(30, 60, 5));
  t.false(isBetween(5, 3, 5));
  t.true(isBetween(4, 3, 5));
});

test("an interval from a place to itself is the whole circle", (t) => {
  for (const id of [0, 3, 63]) t.true(isUpTo(id, 3, 3));
  t.true(isBetween(4, 3, 3));
  t.false(isBetween(3, 3, 3));
});

const place = fc.nat(63);

test("each place lies in exactly one of the two arcs between two others", async (t) => {
  await fc.assert(
    fc.property(place, place, place, (id, a, b) => {
      if (a !== b) t.not(isUpTo(id, a, b), isUpTo(id, b, a));
      t.is(after(a, distance(a, b, 6), 6), b);
      t.is(
        isBetween(id, a, b),
        a === b ? id !== a : id !== b && distance(a, id, 6) < distance(a, b, 6) && id !== a,
      );
    }),
  );
});

test("names are distributed evenly on the circle, for any number of bits", (t) => {
  const names = Array.from({ length: 16_000 }, (_, i) => `key ${i}`);
  const counts = new Array<number>(16).fill(0);
  for (const name of names) counts[identifierOf(name, 4)]!++;
  for (const count of counts) t.true(Math.abs(count - 1_000) < 150, `${counts}`);
  t.is(new Set(names.map((name) => identifierOf(name))).size, names.length);
});

test("keys have the identifiers and owners under which earlier versions stored them", (t) => {
  t.is(identifierOf("k"), 4_211_779_256_526_756);
  const placement = new MemberPlacement({ self: "a", copies: 2, zoneOf: (node) => node }, [..."abcde"]);
  t.is(
    Array.from({ length: 24 }, (_, key) => placement.arcOf(identifierOf(`${key}`)).owners.join("")).join(" "),
    "ad da ab bd ba cd ba ab cb ca be cd eb bc cd ad ce ad cb bd ea ba da ae",
  );
});
