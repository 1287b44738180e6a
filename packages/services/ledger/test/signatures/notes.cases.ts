import { readFile, writeFile } from "node:fs/promises";
import test from "ava";
import { drawReceipt } from "../../src/core/draw-receipt.ts";
import { receiptText } from "../../src/core/receipt.ts";
import { checkpointText, readCheckpoint } from "../../src/core/signatures/checkpoint.ts";
import { readSigner, readVerifier } from "../../src/core/signatures/keys.ts";
import { openNote, readNote, signatureLine, signNote } from "../../src/core/signatures/note.ts";
import { cosign, cosignedBy } from "../../src/core/witnesses/cosignature.ts";
import {
  createKey,
  MerkleTree,
  NoteFormatError,
  NotProvenError,
  verifierOf,
  verifyReceipt,
} from "../../src/index.ts";

// The example in C2SP's signed-note.
const published = {
  key: "example.com/foo+530d903a+AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k",
  note: "This is an example message.\n\n\u2014 example.com/foo Uw2QOkn8srV1yJGh2VYRlL1Tnagv1YEq6TfXppzi2ONncAlTgK7Ztg1ERYNZXsYjOBH3mFXmRKuwHjG1Yu72IneyaQM=\n",
};

test("the published note is valid, and invalid after a change of one letter", (t) => {
  const verifier = readVerifier(published.key);
  t.is(openNote(published.note, verifier), "This is an example message.\n");
  t.is(verifier.text, published.key);
  t.throws(() => openNote(published.note.replace("an", "no"), verifier), { instanceOf: NotProvenError });
  t.throws(() => openNote(published.note, readVerifier(verifierOf(createKey("example.com/foo")))), {
    instanceOf: NotProvenError,
    message: /has not signed/,
  });
});

test("a note signed with a secret key is verified with its public text", (t) => {
  const secret = createKey("example.com/log");
  const note = signNote("größer\n\n\u2014 no signature\n", readSigner(secret));
  t.is(openNote(note, readVerifier(verifierOf(secret))), "größer\n\n\u2014 no signature\n");
  for (const name of ["", "a b", "a+b", "a\nb", "x".repeat(201)])
    t.throws(() => createKey(name), { code: "LEDGER_OPTION" });
  for (const text of ["", secret, verifierOf(secret).replace("log+", "lag+"), `${verifierOf(secret)}A`])
    t.throws(() => readVerifier(text), { instanceOf: NoteFormatError }, text);
  const error = t.throws(() => readSigner(secret.slice(0, -2)));
  t.false(error.message.includes(secret.slice(-20, -2)), "the error does not contain the secret");
});

/** A log with 100 entries, and a receipt for entry 70. */
function receiptOf(witnesses: readonly string[] = []): { key: string; text: string } {
  const key = createKey("example.com/log");
  const tree = new MerkleTree();
  for (let i = 0; i < 100; i++) tree.append(Buffer.from(`entry ${i}`));
  const text = checkpointText({ origin: "example.com/log", size: 100, root: tree.root() });
  const lines = witnesses.map((witness) => signatureLine(cosign(text, 1_700_000_000, readSigner(witness))));
  const checkpoint = signNote(text, readSigner(key)) + lines.join("");
  return { key, text: receiptText(tree.inclusion(70), checkpoint) };
}

test("a receipt proves only its own entry", (t) => {
  const { key, text } = receiptOf();
  const trust = { log: verifierOf(key) };
  const proven = verifyReceipt(text, "entry 70", trust);
  t.is(proven.index, 70);
  t.is(proven.checkpoint.size, 100);
  t.throws(() => verifyReceipt(text, "entry 71", trust), { instanceOf: NotProvenError });
  t.throws(() => verifyReceipt(text.replace("index 70", "index 71"), "entry 70", trust), {
    code: "LEDGER_NOT_PROVEN",
  });
  t.throws(() => verifyReceipt(text, "entry 70", { log: verifierOf(createKey("example.com/log")) }), {
    instanceOf: NotProvenError,
  });
  t.notThrows(() => verifyReceipt(text.replace("\nindex", "\nextra AAAA\nindex"), "entry 70", trust));
  for (const damaged of [
    "",
    "c2sp.org/tlog-proof@v1\n\n",
    text.slice(0, 200),
    text.replace("index 70", "index 070"),
  ])
    t.throws(() => verifyReceipt(damaged, "entry 70", trust), { instanceOf: NoteFormatError }, damaged);
  // The result of `readFile` without an encoding.
  t.throws(() => verifyReceipt(Buffer.from(text) as never, "entry 70", trust), { message: /utf8/ });
  t.throws(() => verifyReceipt(text, "entry 70", undefined as never), { code: "LEDGER_OPTION" });
});

test("a misspelled option of verifyReceipt is refused", (t) => {
  const { key, text } = receiptOf();
  const trust = { log: verifierOf(key), witness: [createKey("w", "cosignature")] };
  t.throws(() => verifyReceipt(text, "entry 70", trust), {
    code: "LEDGER_OPTION",
    message: /Did you mean witnesses/,
  });
});

test("each witness counts once, and only with a valid signature", (t) => {
  const [ann, bob, eve] = ["ann", "bob", "eve"].map((name) => createKey(`${name}.example`, "cosignature"));
  const { key, text } = receiptOf([ann!, bob!]);
  const log = verifierOf(key);
  const [a, b, e] = [ann!, bob!, eve!].map(verifierOf);
  const witnesses = [a!, b!, e!];
  const seen = verifyReceipt(text, "entry 70", { log, witnesses, quorum: 2 }).witnesses;
  t.deepEqual(seen, [
    { witness: "ann.example", time: 1_700_000_000 },
    { witness: "bob.example", time: 1_700_000_000 },
  ]);
  t.throws(() => verifyReceipt(text, "entry 70", { log, witnesses }), {
    message: /2 of the trusted witnesses/,
  });
  t.throws(() => verifyReceipt(text, "entry 70", { log, witnesses: [a!, a!, e!], quorum: 2 }), {
    instanceOf: NotProvenError,
  });
  const note = readNote(text.slice(text.indexOf("\n\n") + 2));
  t.throws(() => cosignedBy({ ...note, text: note.text.replace("100", "101") }, readVerifier(a!)), {
    instanceOf: NotProvenError,
  });
});

test("malformed checkpoints are rejected", (t) => {
  const root = Buffer.alloc(32, 7).toString("base64");
  t.is(readCheckpoint(`log\n12\n${root}\nmore\n`).size, 12);
  for (const text of [
    `log\n012\n${root}\n`,
    `log\n-1\n${root}\n`,
    `log\n12\n${root}`,
    `\n12\n${root}\n`,
    `log\n12\n${root.slice(4)}\n`,
    `log\n12\n${root}\n\nmore\n`,
    `log\n0\n${root}\n`,
    `log\n9007199254740993\n${root}\n`,
  ])
    t.throws(() => readCheckpoint(text), { instanceOf: NoteFormatError }, text);
});

function receiptFrom(origin: string, index: number, size: number): string {
  const tree = new MerkleTree();
  for (let i = 0; i < size; i++) tree.append(Buffer.from(`entry ${i}`));
  const text = checkpointText({ origin, size, root: tree.root() });
  return receiptText(tree.inclusion(index), signNote(text, readSigner(createKey("example.com/audit"))));
}

test("a proof is drawn from the entry to the signed root", async (t) => {
  const drawn = drawReceipt(receiptFrom("example.com/audit", 5, 11), "entry 5");
  t.true(drawn.includes("matches the signed root"));
  const names = [...drawn.matchAll(/>(entr[^<]+)</g)].map(([, name]) => name);
  t.deepEqual(names, [
    "entry 5",
    "entry 4",
    "entries 4 to 5",
    "entries 6 to 7",
    "entries 4 to 7",
    "entries 0 to 3",
    "entries 0 to 7",
    "entries 8 to 10",
    "entries 0 to 10",
  ]);
  const picture = new URL("../../docs/proof.svg", import.meta.url);
  if (process.env.WRITE_PICTURES) await writeFile(picture, drawn);
  t.is(drawn, await readFile(picture, "utf8"), "run with WRITE_PICTURES=1 to update the image in the README");
});

test("a drawing shows a wrong entry, handles a single entry, and escapes names", (t) => {
  t.true(drawReceipt(receiptFrom("log", 5, 11), "entry 6").includes("does not match the signed root"));
  t.true(drawReceipt(receiptFrom("log", 0, 1), "entry 0").includes("matches the signed root"));
  const drawn = drawReceipt(receiptFrom("<script>alert(1)</script>", 0, 2), "entry 0");
  t.false(drawn.includes("<script"));
  t.throws(() => drawReceipt("nothing", "entry"), { code: "LEDGER_NOTE_FORMAT" });
});
