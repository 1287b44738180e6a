import { createPublicKey, verify } from "node:crypto";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { signatureLine } from "../../src/core/signatures/note.ts";
import { cosign } from "../../src/core/witnesses/cosignature.ts";
import {
  type AskWitness,
  createKey,
  createLedger,
  createWitness,
  verifierOf,
  verifyReceipt,
} from "../../src/index.ts";

const name = "example.com/audit";
const root = Buffer.alloc(32, 7);
const text = `log\n258\n${root.toString("base64")}\n`;

test("an ML-DSA-44 cosignature signs the message that C2SP defines", (t) => {
  const key = createKey("w1", "ml-dsa-44");
  const { bytes } = cosign(text, 5, readSigner(key));
  const vkey = Buffer.from(verifierOf(key).slice("w1+12345678+".length), "base64");
  t.deepEqual([vkey[0], vkey.length, bytes.length], [6, 1 + 1_312, 8 + 2_420]);
  const jwk = { kty: "AKP", alg: "ML-DSA-44", pub: vkey.subarray(1).toString("base64url") };
  const zeros = (count: number) => "\0".repeat(count);
  const head = `subtree/v1\n\0\x02w1${zeros(7)}\x05\x03log${zeros(8 + 6)}\x01\x02`;
  const message = Buffer.concat([Buffer.from(head), root]);
  t.true(verify(null, message, createPublicKey({ key: jwk, format: "jwk" }), bytes.subarray(8)));
});

test("witnesses of both key types sign, and signatures of unknown types are ignored", async (t) => {
  const folder = temporaryFolder(t);
  const [key, otherLog] = [createKey(name), createKey("log", "ml-dsa-44")];
  const logs = [key, otherLog].map(verifierOf);
  await using old = await createWitness(join(folder, "old"), { key: createKey("old", "cosignature"), logs });
  await using next = await createWitness(join(folder, "next"), { key: createKey("next", "ml-dsa-44"), logs });
  const unknown = async () => ({
    status: 200,
    body: `\u2014 next ${Buffer.alloc(5_000).toString("base64")}\n`,
  });
  const witnesses: AskWitness[] = [
    (body) => old.addCheckpoint(body),
    (body) => next.addCheckpoint(body),
    unknown,
  ];
  await using ledger = await createLedger(join(folder, "log"), { name, key, witnesses });
  const receipt = await ledger.receipt(await ledger.append("paid"));
  const trust = { log: ledger.verifier, witnesses: [old.verifier, next.verifier] };
  t.deepEqual(
    verifyReceipt(receipt, "paid", trust).witnesses.map(({ witness }) => witness),
    ["old", "next"],
  );
  const changed = receipt.replace(
    /(\u2014 next .{100})(.)/,
    (_, before, one) => before + (one === "A" ? "B" : "A"),
  );
  t.throws(() => verifyReceipt(changed, "paid", trust), { code: "LEDGER_NOT_PROVEN" });

  const line = signatureLine(cosign(text, 5, readSigner(otherLog)));
  t.is((await old.addCheckpoint(`old 0\n\n${text.replace("258", "259")}\n${line}`)).status, 403);
  t.is((await old.addCheckpoint(`old 0\n\n${text}\n${line}`)).status, 200);
});
