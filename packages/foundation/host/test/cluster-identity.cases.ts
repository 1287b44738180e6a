import test from "ava";
import {
  founderIds,
  identityOfAdoption,
  identityOfCopy,
  includesMajority,
  isSameCluster,
  meet,
  newIdentity,
} from "../src/cluster-identity.ts";

const fresh = (id, random = `r${id}`) => newIdentity(id, random);
const settled = (identity, ...founders) => ({ ...identity, founders, settled: true });

test("the founders of nodes that meet are merged, in the same order at both, and settled if one was", (t) => {
  const [a, b] = [fresh("a", "2"), fresh("b", "1")];
  for (const [own, theirs] of [
    [a, b],
    [b, a],
  ]) {
    const { same, identity } = meet(own, theirs, false);
    t.true(same);
    t.deepEqual(identity, { ...own, founders: ["b/1", "a/2"], settled: false, copied: false });
    t.false(meet(identity, theirs, false).identity.settled);
    t.true(meet(identity, { ...theirs, settled: true }, false).identity.settled);
    t.true(meet({ ...identity, settled: true }, theirs, false).identity.settled);
  }
});

test("a single node that joins a settled cluster is not one of its founders", (t) => {
  const cluster = settled(fresh("a"), "a/1", "b/2");
  const joining = fresh("c");
  for (const [own, theirs] of [
    [cluster, joining],
    [joining, cluster],
  ]) {
    const { identity } = meet(own, theirs, false);
    t.deepEqual(identity.founders, ["a/1", "b/2"]);
    t.true(identity.settled);
    t.is(identity.mark, own.mark);
  }
});

test("a settled cluster refuses nodes of another one that have the names of its own, but not a node with a new disk", (t) => {
  const cluster = settled(fresh("a"), "a/1", "b/2", "c/3");
  const others = { ...fresh("a"), founders: ["a/7", "b/8"], undecided: undefined };
  t.deepEqual(meet(cluster, others, false), { same: false, why: "they have nodes of the same names" });
  t.deepEqual(meet(others, cluster, false), { same: false, why: "they have nodes of the same names" });
  t.true(meet(cluster, { ...fresh("a"), founders: ["a/7", "d/8"], undecided: undefined }, false).same);
  t.true(meet({ ...cluster, settled: false }, others, false).same);
  t.deepEqual(meet(cluster, settled(fresh("x"), "x/1"), false), {
    same: false,
    why: "both have decided things on their own",
  });
});

test("at most 16 founders are stored, the same ones in whatever order the nodes meet", (t) => {
  const nodes = Array.from({ length: 30 }, (_, i) => fresh(`n${i}`, `${(i * 7) % 30}`.padStart(2, "0")));
  const met = (order) => order.reduce((known, node) => meet(known, node, false).identity, order[0]).founders;
  const founders = met(nodes);
  t.is(founders.length, 16);
  t.deepEqual(met(nodes.toReversed()), founders);
  t.deepEqual(
    founders.map((mark) => mark.split("/")[1]),
    Array.from({ length: 16 }, (_, i) => `${i}`.padStart(2, "0")),
  );
  const long = nodes.map((_, i) => fresh(`${i}`.padStart(64, "x"), `${i}`.padStart(11, "0")));
  // Each mark takes 76 characters and 3 more in a greeting.
  t.is(met(long).length, Math.floor(600 / 79));
});

test("all copies of a cluster agree on their founders, and each branch has its own", (t) => {
  const [a, b] = ["a", "b"].map((id) => settled(fresh(id), "a/1", "b/2"));
  const [copyOfA, copyOfB] = [a, b].map(identityOfCopy);
  t.true(isSameCluster(copyOfA, copyOfB));
  t.false(isSameCluster(copyOfA, a));
  t.is(new Set(copyOfA.founders).size, 2);
  t.deepEqual(founderIds(copyOfA), ["a", "b"]);
  t.true(copyOfA.copied && copyOfA.settled);
  t.false(identityOfCopy(fresh("a")).settled);
  const [test1, test2] = ["test", "staging"].map((seed) => identityOfAdoption(a, seed));
  t.true(isSameCluster(test1, identityOfAdoption(b, "test")));
  t.false(isSameCluster(test1, test2) || isSameCluster(test1, a) || isSameCluster(test1, copyOfA));
  t.deepEqual([test1.settled, test1.copied], [true, false]);
});

test("a copy belongs to the original cluster only once a node of it has admitted the copy", (t) => {
  const original = settled(fresh("a"), "a/1", "b/2");
  let copy = original;
  for (let generation = 1; generation <= 4; generation++) {
    copy = identityOfCopy(copy);
    t.deepEqual(meet(copy, original, false), { same: "unknown" });
    const { same, identity } = meet(copy, original, true);
    t.true(same && !identity.copied);
    t.deepEqual(identity.founders, original.founders);
    t.deepEqual(meet(original, copy, false).identity, original);
    t.is(meet(original, { ...copy, copied: false }, false).same, false);
    t.is(meet({ ...copy, copied: false }, original, true).same, false);
  }
});

test("more than half of the electors must be founders", (t) => {
  const identity = settled(fresh("a"), "a/1", "b/2");
  t.true(includesMajority(identity, ["a", "b", "c"]));
  t.false(includesMajority(identity, ["a", "b", "c", "d"]));
});
