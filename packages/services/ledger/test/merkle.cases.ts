import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { needs } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { leafHash, nodeHash } from "../src/core/merkle/hashes.ts";
import { type Hash, MerkleTree, verifyConsistency, verifyInclusion } from "../src/index.ts";

const entryOf = (i: number): Uint8Array => Buffer.from(`entry ${i}`);

function treeOf(size: number): MerkleTree {
  const tree = new MerkleTree();
  for (let i = 0; i < size; i++) tree.append(entryOf(i));
  return tree;
}

/** The definition of RFC 6962. */
function rootOf(leaves: readonly Hash[]): Hash {
  if (leaves.length === 1) return leaves[0]!;
  const k = 2 ** Math.floor(Math.log2(leaves.length - 1));
  return nodeHash(rootOf(leaves.slice(0, k)), rootOf(leaves.slice(k)));
}

test("30. consistency proofs between any two sizes are valid, and only for the right roots", (t) => {
  const tree = treeOf(300);
  const roots = Array.from({ length: 301 }, (_, size) => tree.root(size));
  const sizes = [...Array(66).keys(), 255, 256, 257, 300].slice(1);
  for (const to of sizes)
    for (let from = 1; from <= to; from++) {
      const proof = tree.consistency(from, to);
      if (!verifyConsistency(proof, roots[from]!, roots[to]!)) t.fail(`${from} to ${to}`);
      if (from === to >> 1 && verifyConsistency(proof, roots[to]!, roots[to]!)) t.fail(`${from} to ${to}`);
    }
  t.pass();
});

test("inclusion proofs are valid for every entry in trees of many sizes, and only at its own index [slow]", (t) => {
  const tree = treeOf(600);
  for (const size of [1, 2, 3, 7, 8, 255, 256, 257, 511, 512, 513, 600]) {
    const root = tree.root(size);
    t.deepEqual(root, rootOf(Array.from({ length: size }, (_, i) => leafHash(entryOf(i)))), `size ${size}`);
    for (let index = 0; index < size; index++) {
      const proof = tree.inclusion(index, size);
      if (!verifyInclusion(proof, leafHash(entryOf(index)), root)) t.fail(`${index} in ${size}`);
      const other = { ...proof, index: (index + 1) % size };
      if (size > 1 && verifyInclusion(other, leafHash(entryOf(index)), root)) t.fail(`${index} in ${size}`);
      const larger = { ...proof, size: 2 * size };
      if (verifyInclusion(larger, leafHash(entryOf(index)), root)) t.fail(`${index} in twice ${size}`);
    }
  }
});

test("a proof with a changed bit, or a missing or additional hash, is invalid", async (t) => {
  const tree = treeOf(300);
  const cases = fc.tuple(fc.nat(298), fc.nat(298), fc.nat(31), fc.nat(7));
  await fc.assert(
    fc.property(cases, ([a, b, byte, bit]) => {
      const [from, to] = a < b ? [a + 1, b + 1] : [b + 1, a + 2];
      const proof = tree.consistency(from, to);
      const isValid = (hashes: readonly Hash[]) =>
        verifyConsistency({ ...proof, hashes }, tree.root(from), tree.root(to));
      const at = byte % proof.hashes.length;
      const changed = proof.hashes.map((hash) => Uint8Array.from(hash));
      changed[at]![byte]! ^= 1 << bit;
      const bad = [changed, proof.hashes.slice(1), proof.hashes.slice(0, -1), [...proof.hashes, changed[0]!]];
      return isValid(proof.hashes) && !bad.some(isValid);
    }),
  );
  t.pass();
});

test("invalid sizes and indexes are rejected", (t) => {
  const tree = treeOf(5);
  for (const ask of [
    () => tree.root(6),
    () => tree.inclusion(5),
    () => tree.consistency(3, 2),
    () => tree.root(-1),
  ])
    t.throws(ask, { instanceOf: RangeError });
  for (const [from, to] of [
    [0, 0],
    [0, 5],
    [5, 4],
    [-1, -1],
    [2 ** 53, 2 ** 53],
  ])
    t.false(verifyConsistency({ from, to, hashes: [] }, tree.root(), tree.root()), `${from} to ${to}`);
  // A hash with more bytes would be read only in part.
  const longer = tree.inclusion(4).hashes.map((hash) => Buffer.concat([hash, Buffer.of(0)]));
  t.false(verifyInclusion({ index: 4, size: 5, hashes: longer }, leafHash(entryOf(4)), tree.root()));
  t.false(verifyInclusion({ index: 5, size: 5, hashes: [] }, tree.root(), tree.root()));
  t.false(verifyInclusion({ index: 2 ** 60, size: 2 ** 61, hashes: [] }, tree.root(), tree.root()));
});

// The valid and invalid proofs that transparency-dev/merkle publishes. They are not part of this repository:
//
//   git clone https://github.com/transparency-dev/merkle; MERKLE_VECTORS=merkle/testdata npx ava
// test/quick.test.ts

const folder = process.env.MERKLE_VECTORS ?? "";

interface Vector {
  readonly leafIdx: number;
  readonly treeSize: number;
  readonly root: string;
  readonly leafHash: string;
  readonly size1: number;
  readonly size2: number;
  readonly root1: string;
  readonly root2: string;
  readonly proof: readonly string[] | null;
  readonly wantErr: boolean;
}

const hash = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text ?? "", "base64"));

const verifiers: Readonly<Record<string, (vector: Vector) => boolean>> = {
  inclusion: ({ leafIdx: index, treeSize: size, leafHash, root, proof }) =>
    verifyInclusion({ index, size, hashes: (proof ?? []).map(hash) }, hash(leafHash), hash(root)),
  consistency: ({ size1: from, size2: to, root1, root2, proof }) =>
    verifyConsistency({ from, to, hashes: (proof ?? []).map(hash) }, hash(root1), hash(root2)),
};

for (const [kind, isValid] of Object.entries(verifiers))
  needs(
    "MERKLE_VECTORS",
    existsSync(join(folder, kind)) && folder !== "",
    test,
  )(`all 98 published ${kind} proofs are verified correctly (MERKLE_VECTORS)`, (t) => {
    const files = readdirSync(join(folder, kind), { recursive: true, encoding: "utf8" });
    const vectors = files.filter((file) => file.endsWith(".json"));
    t.is(vectors.length, 98);
    for (const file of vectors) {
      const vector = JSON.parse(readFileSync(join(folder, kind, file), "utf8")) as Vector;
      t.is(isValid(vector), !vector.wantErr, file);
    }
  });
