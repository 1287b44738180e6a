import assert from "node:assert/strict";
import { createLedger, verifyReceipt } from "@coterie/ledger";

for (const size of [1, 2]) {
  const ledger = await createLedger("data/audit", { name: "example.com/audit" });
  const receipt = await ledger.receipt(await ledger.append({ size }));
  assert.equal(verifyReceipt(receipt, { size }, { log: ledger.verifier }).checkpoint.size, size);
  assert.throws(() => verifyReceipt(receipt, { size: 0 }, { log: ledger.verifier }));
  await ledger[Symbol.asyncDispose]();
}
