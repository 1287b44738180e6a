import { mkdir, readFile, truncate, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { auditLedger, createLedger, verifierOf, verifyReceipt } from "../src/index.ts";
import { decodeApplied } from "../src/shared/applied.ts";

interface Stored {
  readonly key: string;
  /** Size of the journal segments, whose trailing zeros are not stored here. */
  readonly journalBytes: number;
  readonly receipt: string;
  readonly files: Readonly<Record<string, string>>;
}

test("a folder of the first version can be opened, verified and extended", async (t) => {
  const url = new URL("stored/a2a804e.json", import.meta.url);
  const { key, journalBytes, receipt, files } = JSON.parse(await readFile(url, "utf8")) as Stored;
  const folder = temporaryFolder(t);
  for (const [name, base64] of Object.entries(files)) {
    const path = join(folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, Buffer.from(base64, "base64"));
    if (name.startsWith("journal")) await truncate(path, journalBytes);
  }
  const entry = { number: 305, text: "größer 😀" };
  const log = verifierOf(key);
  t.is(verifyReceipt(receipt, entry, { log }).checkpoint.size, 310);
  t.deepEqual(await auditLedger(folder, { log, receipts: [receipt] }), { size: 310, findings: [] });
  await using ledger = await createLedger(folder, { name: "example.com/stored", key });
  t.is(ledger.size, 310);
  t.is(Buffer.from((await ledger.read(299))!).toString(), "entry 299");
  t.deepEqual(await ledger.rootOf(310), verifyReceipt(receipt, entry, { log }).checkpoint.root);
  t.is(await ledger.append("more"), 310);
});

test("the applied position of a shared ledger can be read in the format of c700b12", (t) => {
  const stored = '{"size":7,"records":[["position","AAECAw=="]]}';
  t.deepEqual(decodeApplied(Buffer.from(stored)), {
    size: 7,
    records: new Map([["position", Uint8Array.of(0, 1, 2, 3)]]),
  });
});
