import test from "ava";
import { merkleProof, merkleRoot } from "../src/core/merkle.ts";
import { bitcoin, hashHeader } from "../src/index.ts";

test("a header is refused if its bytes would be those of another header", (t) => {
  const { genesis } = bitcoin;
  const changes = [
    { time: genesis.time + 2 ** 32 },
    { time: Number.NaN },
    { nonce: 0.5 },
    { bits: -1 },
    { previous: "" },
  ];
  for (const change of changes)
    t.throws(() => hashHeader({ ...genesis, ...change }), { name: "RefusedError" });
  t.notThrows(() => hashHeader({ ...genesis, version: -1, nonce: 2 ** 32 - 1 }));
});

test("a Merkle tree takes only hashes", (t) => {
  t.throws(() => merkleRoot(["ann pays ben"]), { name: "ProofError" });
  t.throws(() => merkleProof(["ann", "ben"], 0), { name: "ProofError" });
});
