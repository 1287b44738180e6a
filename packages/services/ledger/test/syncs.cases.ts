import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test from "ava";
import { createLedger } from "../src/index.ts";

test.serial.runIf(syncsFolders)(
  "a new key and its name are synced before the ledger has public files",
  async (t) => {
    const root = temporaryFolder(t);
    const syncs = await realSyncs(root, async () => {
      await using _ = await createLedger(root, { name: "example.com/audit" });
    });
    t.regex(syncs.join("\n"), /^key\.draft: [1-9]\d* bytes\n\.:(?!.*public).* key( |$)/m);
  },
);
