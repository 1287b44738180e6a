import test from "ava";
import { draw, HashRing, MismatchedHashError, NoNodesError, planMigration } from "../src/index.ts";
import { nodeIds } from "./strategies.ts";

const small = { virtualNodes: 16, arcs: 4096 };
const ring = (ids: Iterable<string>): HashRing => new HashRing(ids, small);

/** Checks that opening and closing tags match. */
function assertWellFormed(t: import("ava").ExecutionContext, svg: string): void {
  const open: string[] = [];
  for (const [, closing, name, selfClosing] of svg.matchAll(/<(\/?)([a-z]+)(?:"[^"]*"|[^">])*?(\/?)>/g)) {
    if (selfClosing) continue;
    if (closing) t.is(open.pop(), name);
    else open.push(name!);
  }
  t.deepEqual(open, []);
  t.false(/NaN|undefined|Infinity/.test(svg));
}

test("the picture of a ring names each node and has no external resources", (t) => {
  const svg = draw(ring(["alpha", "beta", "gamma"]));
  assertWellFormed(t, svg);
  for (const id of ["alpha", "beta", "gamma"]) t.true(svg.includes(`>${id}<`));
  t.false(/(href|src|url\(|<script|@import)/.test(svg.replace('xmlns="http://www.w3.org/2000/svg"', "")));
  t.true(svg.includes("ring, 3 nodes"));
});

test("the picture of an added node shows the share that moves, and between which nodes", (t) => {
  const [before, after] = [ring(["a", "b", "c"]), ring(["a", "b", "c", "d"])];
  const svg = draw(before, after, { title: "d joins" });
  const { share, moves } = planMigration(before, after);
  assertWellFormed(t, svg);
  t.true(svg.includes(">d joins<"));
  t.true(svg.includes(`${(100 * share).toFixed(1)} % moves`));
  for (const { from } of moves) t.true(svg.includes(`${from} gives d `));
  t.true(svg.includes("(new)"));
});

test("equal placements have the same picture", (t) => {
  t.is(draw(ring(nodeIds(9))), draw(ring(nodeIds(9).reverse())));
});

test("markup in node ids and titles is escaped", (t) => {
  const svg = draw(ring(["<b>&\"'", "x"]), ring(["<b>&\"'", "x", "</svg>"]), { title: "<script>" });
  assertWellFormed(t, svg);
  t.false(svg.includes("<script") || svg.includes("<b>"));
});

test("a picture can have one node, or more nodes than rows", (t) => {
  assertWellFormed(t, draw(ring(["only"])));
  const svg = draw(ring(nodeIds(60)), ring([...nodeIds(60), "zz-new"]));
  assertWellFormed(t, svg);
  t.true(svg.includes("and 38 more nodes"));
  t.true(svg.includes(">zz-new<"));
});

test("drawing an empty ring, or rings with different seeds, throws", (t) => {
  t.throws(() => draw(ring([])), { instanceOf: NoNodesError });
  const other = new HashRing(["a"], { ...small, seed: 3 });
  t.throws(() => draw(ring(["a"]), other), { instanceOf: MismatchedHashError });
});
