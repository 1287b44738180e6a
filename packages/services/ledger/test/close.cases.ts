import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createKey, createLedger, createWitness } from "../src/index.ts";
import { log, name } from "./support/memory-ledger.ts";

test("close() publishes a ledger's entries, and frees its folder", async (t) => {
  const folder = temporaryFolder(t);
  const ledger = await createLedger(folder, { name, publishMs: 3_600_000 });
  await ledger.append("a");
  await ledger.close();
  await ledger.close();
  await t.throwsAsync(ledger.append("b"), { code: "LEDGER_STOPPED" });
  await using again = await createLedger(folder, { name });
  t.like(again.metrics(), { size: 1, published: 1 });
});

test("close() frees a witness's folder", async (t) => {
  const folder = temporaryFolder(t);
  const options = { key: createKey("witness.example", "cosignature"), logs: [log] };
  const witness = await createWitness(folder, options);
  // The second call waits for the first.
  let isClosed = false;
  void witness.close().then(() => (isClosed = true));
  await witness.close();
  t.true(isClosed);
  await using again = await createWitness(folder, options);
  t.is(again.verifier, witness.verifier);
});
