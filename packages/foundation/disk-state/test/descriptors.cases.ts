import { promises, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { realStateDisk } from "../src/internal.ts";

test.serial("syncs and writers wait for a free file descriptor", async (t) => {
  const root = temporaryFolder(t);
  const path = join(root, "file");
  const { open } = promises;
  let refusals = 0;
  promises.open = (...given) =>
    refusals-- > 0
      ? Promise.reject(Object.assign(new Error("too many"), { code: "EMFILE" }))
      : open(...given);
  syncBuiltinESMExports();
  t.teardown(() => {
    promises.open = open;
    syncBuiltinESMExports();
  });
  writeFileSync(path, "");
  for (const call of [
    () => realStateDisk.syncFile(path),
    () => realStateDisk.syncFolder(root),
    async () => (await realStateDisk.openWriter(path)).close(),
  ]) {
    refusals = 2;
    await t.notThrowsAsync(call);
  }
  await t.throwsAsync(realStateDisk.syncFile(join(root, "missing")), { code: "ENOENT" });
});
