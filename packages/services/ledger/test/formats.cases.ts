import { createHash } from "node:crypto";
import test from "ava";
import { bundleBytes, readBundle, writeBundle } from "../src/core/entries/bundle.ts";
import { compareEntries } from "../src/core/entries/compare-entries.ts";
import { saltedHash } from "../src/core/entries/salted-hash.ts";
import { emptyRoot } from "../src/core/merkle/hashes.ts";
import { log2 } from "../src/core/merkle/subtrees.ts";
import { partialPaths, Tile, tilePath } from "../src/core/merkle/tiles.ts";
import { receiptText } from "../src/core/receipt.ts";
import { checkpointText } from "../src/core/signatures/checkpoint.ts";
import { readSigner, readVerifier } from "../src/core/signatures/keys.ts";
import { readNote, signatureLine, signNote } from "../src/core/signatures/note.ts";
import { cosign, cosignedBy } from "../src/core/witnesses/cosignature.ts";
import { readSignedRequest, rejectionOf, witnessRequestText } from "../src/core/witnesses/witness-request.ts";
import {
  createKey,
  leafHash,
  MerkleTree,
  verifierOf,
  verifyConsistency,
  verifyDisclosed,
  verifyInclusion,
  verifyReceipt,
} from "../src/index.ts";

const sha256 = (...parts) => parts.reduce((hash, part) => hash.update(part), createHash("sha256")).digest();
const format = { code: "LEDGER_NOTE_FORMAT" };

test("a bundle has each entry after its length in 16 bits, and an incomplete entry is the rest", (t) => {
  const entries = [0, 1, 255, 256, 257, 65_535].map((length, i) => new Uint8Array(length).fill(i + 1));
  const bytes = writeBundle(entries);
  t.is(bytes.length, bundleBytes(entries));
  t.deepEqual([...bytes.subarray(0, 6)], [0, 0, 0, 1, 2, 0]);
  t.deepEqual(readBundle(bytes), { entries, rest: 0 });
  t.deepEqual(readBundle(bytes.subarray(0, -1)), { entries: entries.slice(0, -1), rest: 65_536 });
  t.deepEqual(readBundle(bytes.subarray(0, 3)), { entries: entries.slice(0, 1), rest: 1 });
  t.deepEqual(readBundle(bytes.subarray(0, 4)), { entries: entries.slice(0, 1), rest: 2 });
});

test("the hash of a leaf covers entries of any length", (t) => {
  for (const length of [0, 1, 4_094, 4_095, 4_096, 9_000]) {
    const entry = new Uint8Array(length).fill(length);
    t.deepEqual(leafHash(entry), sha256(Uint8Array.of(0), entry), `${length}`);
  }
});

test("changes of entries are found, also between equal entries", (t) => {
  const differences = (recorded, present) =>
    compareEntries([...recorded], [...present]).map(({ change, at, found = "" }) =>
      `${change} ${at} ${found}`.trim(),
    );
  t.deepEqual(differences("abcd", "abcd"), []);
  t.deepEqual(differences("abcd", "abxd"), ["edited 2 x"]);
  t.deepEqual(differences("abcd", "cd"), ["deleted 0", "deleted 1"]);
  t.deepEqual(differences("abcd", "abc"), ["deleted 3"]);
  t.deepEqual(differences("abcd", "xabcdy"), ["inserted 0 x", "inserted 4 y"]);
  t.deepEqual(differences("abcd", "cbad"), ["moved 0 c", "moved 2 a"]);
  t.deepEqual(differences("aab", "ab"), ["deleted 1"]);
  t.deepEqual(differences("aab", "aaab"), ["inserted 2 a"]);
  t.deepEqual(differences("", "x"), ["inserted 0 x"]);
});

test("of several signatures of a witness, the latest counts", (t) => {
  const [log, witness] = [createKey("example.com/log"), createKey("witness.example", "cosignature")];
  const text = checkpointText({ origin: "example.com/log", size: 0, root: emptyRoot });
  const lines = [5, 9, 7].map((time) => signatureLine(cosign(text, time, readSigner(witness))));
  const note = readNote(signNote(text, readSigner(log)) + lines.join(""));
  const verifier = readVerifier(verifierOf(witness));
  t.deepEqual(cosignedBy(note, verifier), { witness: "witness.example", time: 9 });
  t.is(cosignedBy(note, readVerifier(verifierOf(createKey("other.example", "cosignature")))), undefined);
  const short = note.signatures.map((signature) => ({ ...signature, bytes: signature.bytes.subarray(0, 8) }));
  t.throws(() => cosignedBy({ ...note, signatures: short }, verifier), { code: "LEDGER_NOT_PROVEN" });
});

test("files of tiles have the paths of C2SP's tlog-tiles", (t) => {
  t.is(tilePath(0, 0), "tile/0/000");
  t.is(tilePath("entries", 999, 256), "tile/entries/999");
  t.is(tilePath(0, 1_234), "tile/0/x001/234");
  t.is(tilePath(1, 1_234_067, 17), "tile/1/x001/x234/067.p/17");
  t.deepEqual(partialPaths(0), []);
  t.deepEqual(partialPaths(255), ["tile/entries/000.p/255", "tile/0/000.p/255"]);
  t.deepEqual(partialPaths(256), ["tile/1/000.p/1"]);
  t.deepEqual(partialPaths(70_000), [
    "tile/entries/273.p/112",
    "tile/0/273.p/112",
    "tile/1/001.p/17",
    "tile/2/000.p/1",
  ]);
});

test("a tile has up to 256 hashes, and a root once it is full", (t) => {
  const hashes = Array.from({ length: 257 }, (_, i) => leafHash(Uint8Array.of(i, i >> 8)));
  const full = Tile.decode(Buffer.concat(hashes.slice(0, 256)));
  t.is(full.width, 256);
  t.deepEqual(full.encode(3), new Uint8Array(Buffer.concat(hashes.slice(0, 3))));
  const tree = new MerkleTree();
  for (const hash of hashes.slice(0, 256)) tree.appendHash(hash);
  t.deepEqual(full.root, tree.root());
  t.is(Tile.decode(full.encode(255)).root, undefined);
  t.is(Tile.decode(Buffer.concat(hashes)), undefined);
  t.is(Tile.decode(full.encode().subarray(1)), undefined);
  t.is(Tile.decode(new Uint8Array()).width, 0);
});

test("the logarithm is exact for all sizes", (t) => {
  for (let k = 0; k <= 53; k++) {
    t.is(log2(2 ** k), k);
    if (k > 1) t.is(log2(2 ** k - 1), k - 1);
    if (k > 0 && k < 53) t.is(log2(2 ** k + 1), k);
  }
});

test("proofs are valid in a tree with more than 65,536 entries", (t) => {
  const tree = new MerkleTree();
  const leaf = leafHash(Buffer.from("entry"));
  for (let i = 0; i < 66_000; i++) tree.appendHash(i % 256 === 0 ? leafHash(Buffer.from(`${i}`)) : leaf);
  for (const size of [65_536, 65_537, 66_000]) {
    for (const index of [0, 256, 65_280, size - 1]) {
      const hash = index % 256 === 0 ? leafHash(Buffer.from(`${index}`)) : leaf;
      t.true(verifyInclusion(tree.inclusion(index, size), hash, tree.root(size)), `${index} of ${size}`);
    }
    for (const from of [1, 255, 65_535, 65_536])
      t.true(verifyConsistency(tree.consistency(from, size), tree.root(from), tree.root(size)));
  }
});

const [key, other] = [createKey("example.com/log"), createKey("example.com/other")];
const logs = new Map([["example.com/log", readVerifier(verifierOf(key))]]);

function checkpointOf(tree, size = tree.size, { origin = "example.com/log", signer = key } = {}) {
  return signNote(checkpointText({ origin, size, root: tree.root(size) }), readSigner(signer));
}

const tree = new MerkleTree();
for (let i = 0; i < 20; i++) tree.append(Buffer.from(`entry ${i}`));

test("a receipt has at most 64 hashes, is from the trusted log, and has a possible quorum", (t) => {
  const trust = { log: verifierOf(key) };
  const receipt = receiptText(tree.inclusion(7), checkpointOf(tree));
  t.is(verifyReceipt(receipt, "entry 7", trust).index, 7);
  const hashes = (length) => Array(length).fill(emptyRoot);
  const long = (length) => receiptText({ index: 7, hashes: hashes(length) }, checkpointOf(tree));
  t.throws(() => verifyReceipt(long(64), "entry 7", trust), { code: "LEDGER_NOT_PROVEN" });
  t.throws(() => verifyReceipt(long(65), "entry 7", trust), format);
  const foreign = receiptText(tree.inclusion(7), checkpointOf(tree, 20, { origin: "example.com/other" }));
  t.throws(() => verifyReceipt(foreign, "entry 7", trust), { message: /from the log example.com\/other/ });
  const witnesses = ["a", "b"].map((name) => verifierOf(createKey(name, "cosignature")));
  for (const quorum of [-1, 3, 0.5, Number.NaN])
    t.throws(() => verifyReceipt(receipt, "entry 7", { ...trust, witnesses, quorum }), {
      code: "LEDGER_OPTION",
    });
  t.deepEqual(verifyReceipt(receipt, "entry 7", { ...trust, witnesses, quorum: 0 }).witnesses, []);
  t.throws(() => verifyReceipt(receipt, "entry 7", { ...trust, witnesses, quorum: 1 }), {
    code: "LEDGER_NOT_PROVEN",
  });
});

test("a note has at most 100 signatures and a million characters, and no control characters", (t) => {
  const note = signNote("text\n", readSigner(key));
  const line = note.slice("text\n\n".length);
  t.is(readNote(note + line.repeat(99)).signatures.length, 100);
  t.throws(() => readNote(note + line.repeat(100)), format);
  const padded = (length) => `${"x".repeat(length - note.length)}${note}`;
  t.is(readNote(padded(1_000_000)).signatures.length, 1);
  for (const bad of [
    padded(1_000_001),
    note.slice(0, -1),
    `\t${note}`,
    `\ud800${note}`,
    note.replace("\n\n", "\n"),
    `text\n\n\u2014 name AAAA\n`,
    `text\n\nname AAAAAAAA\n`,
    undefined,
  ])
    t.throws(() => readNote(bad), format);
  t.is(readNote("text\n\n\u2014 name AAAAAAA=\n").signatures[0].bytes.length, 1);
});

test("a witness only signs what extends the last checkpoint that it has signed", (t) => {
  const request = (old, hashes, checkpoint = checkpointOf(tree)) =>
    readSignedRequest(witnessRequestText({ old, hashes, checkpoint }), logs);
  const last = (size) => ({ origin: "example.com/log", size, root: tree.root(size) });
  const statusOf = (parsed, signed) => rejectionOf(parsed, signed)?.status ?? 200;
  const { hashes } = tree.consistency(5);
  t.is(statusOf(request(5, hashes), last(5)), 200);
  t.is(statusOf(request(5, hashes), { ...last(5), root: tree.root(6) }), 422);
  t.is(statusOf(request(5, hashes.slice(1)), last(5)), 422);
  t.is(rejectionOf(request(5, hashes), last(6)).body, "6\n");
  t.is(rejectionOf(request(5, hashes), undefined).body, "0\n");
  t.is(statusOf(request(20, []), last(20)), 200);
  for (const signed of [undefined, last(0)]) {
    t.is(statusOf(request(0, []), signed), 200);
    t.is(statusOf(request(0, [emptyRoot]), signed), 422);
    t.is(statusOf(request(0, [], checkpointOf(new MerkleTree())), signed), 200);
  }
  t.is(statusOf(request(0, [], checkpointOf(new MerkleTree())), { ...last(0), root: tree.root() }), 422);
  t.is(request(20, []).next.size, 20);
  t.is(request(21, []).status, 400);
  t.is(request(1, Array(63).fill(emptyRoot)).hashes.length, 63);
  t.is(request(1, Array(64).fill(emptyRoot)).status, 400);
  t.is(request(1, [emptyRoot.subarray(1)]).status, 400);
  t.is(request(0, [], checkpointOf(tree, 20, { signer: other })).status, 403);
  t.is(request(0, [], checkpointOf(tree, 20, { origin: "example.com/other" })).status, 404);
  t.is(readSignedRequest(`old 0${checkpointOf(tree)}`, logs).status, 400);
});

test("disclosed data must match their salted hash, and may be empty", (t) => {
  const salted = Buffer.alloc(32, 7);
  const hash = saltedHash(salted);
  t.is(verifyDisclosed(salted.toString("base64"), hash).length, 0);
  const short = Buffer.alloc(31, 7);
  const damaged = [short.toString("base64"), `${salted.toString("base64")}A`, ""];
  for (const text of damaged)
    for (const each of [hash, saltedHash(short)])
      t.throws(() => verifyDisclosed(text, each), { code: "LEDGER_NOT_PROVEN" });
});

test("keys have names of up to 200 characters, and their text is damaged by any change", (t) => {
  t.notThrows(() => createKey("x".repeat(200)));
  t.throws(() => createKey("x".repeat(201)), { code: "LEDGER_OPTION" });
  t.throws(() => createKey("\ud800"), { code: "LEDGER_OPTION" });
  const witness = createKey("witness", "cosignature");
  t.is(readVerifier(verifierOf(witness)).kind, "cosignature");
  t.is(readVerifier(verifierOf(key)).kind, "note");
  const [name, id, data] = verifierOf(key).split("+", 3);
  const wrong = id.replace(/^./, (digit) => (digit === "0" ? "1" : "0"));
  t.throws(() => readVerifier([name, wrong, verifierOf(key).slice(name.length + 10)].join("+")), format);
  t.throws(() => readSigner(key.replace(`+${id}+`, `+${wrong}+`)), format);
  t.throws(() => readVerifier([name, id, data.slice(0, 8)].join("+")), format);
  t.throws(() => readVerifier(undefined), format);
});
