import { createHash } from "node:crypto";
import test from "ava";
import { hashOf } from "../../src/core/headers/hash.ts";
import { merkleProof, merkleRoot, rootOf } from "../../src/core/merkle.ts";
import { bitcoin, confirmations, HeaderChain } from "../../src/index.ts";
import { mainnetHeaders, withMainnet } from "../support/mainnet.ts";

const hashes = Array.from({ length: 33 }, (_, i) => createHash("sha256").update(`${i}`).digest("hex"));

test("the Merkle root of Bitcoin's block 100,000", (t) => {
  const transactions = [
    "8c14f0db3df150123e6f3dbbf30f8b955a8249b62ac1d1ff16284aefa3d06d87",
    "fff2525b8931402dd09222c50775608f75787bd2b87e56995a7bdd30f79702c4",
    "6359f0868171b1d194cbee1af2f16ea598ae8fad666d9b012c8ed2b79a236ec4",
    "e9a66845e05d5abc0ad04ec80f774a7e585c6e8db975962d069a522137b80c1d",
  ];
  t.is(merkleRoot(transactions), "f3e94742aca4b5ef85488dc37c06c3282295ffec960994b2c0d5ac2a25a95766");
});

test("every position in lists of all sizes has a proof, which is not valid for other transactions", (t) => {
  for (let size = 1; size <= hashes.length; size++) {
    const block = hashes.slice(0, size);
    const root = merkleRoot(block);
    for (let pos = 0; pos < size; pos++) {
      const proof = merkleProof(block, pos);
      t.is(rootOf(block[pos]!, proof), root!);
      t.is(rootOf(hashes.at(-1)!, proof) === root, size === hashes.length && pos === size - 1);
    }
  }
});

test("a list with a repeated end, which has the root of a shorter one, is detected", (t) => {
  const [a, b, c, d, e, f] = hashes as [string, string, string, string, string, string];
  t.is(merkleRoot([a, b, c, c]), undefined);
  t.is(merkleRoot([a, b, c, d, e, f, e, f]), undefined);
  t.is(merkleRoot([]), undefined);
  // A proof for the copy that pads the tree.
  const proof = merkleProof([a, b, c], 2);
  t.is(rootOf(c, proof), merkleRoot([a, b, c])!);
  t.throws(() => rootOf(c, { ...proof, pos: 3 }), { message: /copy/ });
});

test("a transaction that is presented as an inner node is detected", (t) => {
  // A transaction of 64 bytes whose second half is the hash of a payment that does not exist.
  const left = new Uint8Array(32);
  left.set([1, 0, 0, 0, 1]);
  // Three of its bytes must have certain values. An attacker would search for a match; the test sets them.
  const forged = createHash("sha256").update("forged").digest();
  forged.set([0], 9);
  forged.set([1], 14);
  forged.set([4], 23);
  const merkle = [Buffer.from(left).reverse().toString("hex"), hashes[1]!];
  t.throws(() => rootOf(forged.reverse().toString("hex"), { merkle, pos: 1 }), { message: /64 bytes/ });
});

test("invalid proofs are rejected", (t) => {
  const { merkle } = merkleProof(hashes, 3);
  for (const pos of [-1, 0.5, 64, Number.NaN])
    t.throws(() => rootOf(hashes[3]!, { merkle, pos }), { code: "BLOCKCHAIN_PROOF" });
  t.throws(() => rootOf("3", { merkle, pos: 3 }), { code: "BLOCKCHAIN_PROOF" });
  for (const none of [null, undefined])
    t.throws(() => rootOf(hashes[3]!, none as never), { code: "BLOCKCHAIN_PROOF" });
  t.throws(() => rootOf(hashes[3]!, { merkle: ["x"], pos: 0 }), { code: "BLOCKCHAIN_PROOF" });
  t.throws(() => rootOf(hashes[3]!, { merkle: Array(40).fill(hashes[0]), pos: 0 }), {
    code: "BLOCKCHAIN_PROOF",
  });
});

// The first payment between two people, in block 170.
const payment =
  "0100000001c997a5e56e104102fa209c6a852dd90660a20b2d9c352423edce25857fcd3704000000004847304402204e45e16932b8af514961a1d3a1a25fdf3f4f7732e9d624c6c61548ab5fb8cd410220181522ec8eca07de4860a4acdd12909d831cc56cbbac4622082221a8768d1d0901ffffffff0200ca9a3b00000000434104ae1a62fe09c5f51b13905f07f06b99a2f7159b2225f374cd378d71302fa28414e7aab37397f554a7df5f142c21c1b7303b8a0626f1baded5c72a704f7e6cd84cac00286bee0000000043410411db93e1dcdb8a016b49840f8c53bc1eb68a382e97b1482ecad7b148a6909a5cb2e0eaddfb84ccf9744464f82e160bfa9b8b64f9d4c03f999b8643f656b412a3ac00000000";

withMainnet("a light client checks a payment against real headers", (t) => {
  const headers = new HeaderChain(bitcoin);
  for (const { height, header } of mainnetHeaders()) if (height <= 1_000) headers.add(header, Date.now());
  const id = hashOf(Buffer.from(payment, "hex"));
  t.is(id, "f4184fc596403b9d638783cf57adfe4c75c605f6356fbc91338530e9831e9e16");
  const coinbase = "b1fea52486ce0c62bb442b530a3f0132b826c74e473d1f2c220bfa78111c5082";
  const proof = { block_height: 170, merkle: [coinbase], pos: 1 };
  t.is(confirmations(headers, id, proof), 831);
  t.is(confirmations(headers, id, { ...proof, block_height: 1_001 }), 0);
  t.throws(() => confirmations(headers, id, { ...proof, block_height: 171 }), { code: "BLOCKCHAIN_PROOF" });
  t.throws(() => confirmations(headers, coinbase, proof), { code: "BLOCKCHAIN_PROOF" });
});
