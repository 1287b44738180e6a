import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { realSyncs, syncsFolders } from "../../../foundation/storage/test/support/real-syncs.ts";
import { createLedger } from "../src/index.ts";

test.serial.runIf(syncsFolders)(
  "a new key and its name are synced before the ledger has public files",
  async (t) => {
    const root = mkdtempSync(join(tmpdir(), "syncs-"));
    t.teardown(() => rmSync(root, { recursive: true }));
    const syncs = await realSyncs(root, async () => {
      await using _ = await createLedger(root, { name: "example.com/audit" });
    });
    t.regex(syncs.join("\n"), /^key\.draft: [1-9]\d* bytes\n\.:(?!.*public).* key( |$)/m);
  },
);
