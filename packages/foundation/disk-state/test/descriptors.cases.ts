import { promises, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { BusyError } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { realStateDisk, StateFiles } from "../src/internal.ts";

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

test.serial("a copy that gets no file descriptor can be repeated, and the state stays usable", async (t) => {
  const disk = { ...realStateDisk };
  const format = { open: (file) => ({ file, closeReaders() {} }) };
  const files = new StateFiles(join(temporaryFolder(t), "state"), format, disk);
  const { copy } = files.transfer({});
  const { file } = await files.open();
  file.exec("CREATE TABLE numbers (number)");
  const cannotOpen = () => {
    throw Object.assign(new Error("unable to open database file"), { errcode: 14 });
  };
  const withoutLog = (path) => Object.assign(realStateDisk.connect(path), { exec: cannotOpen });
  const tooMany = () => {
    throw Object.assign(new Error("too many"), { code: "EMFILE" });
  };
  for (const fault of [{ openReader: tooMany }, { connect: cannotOpen }, { connect: withoutLog }]) {
    Object.assign(disk, realStateDisk, fault);
    t.throws(copy, { instanceOf: BusyError });
  }
  Object.assign(disk, realStateDisk);
  t.true((await Array.fromAsync(copy())).length > 0);
  files.close();
});
