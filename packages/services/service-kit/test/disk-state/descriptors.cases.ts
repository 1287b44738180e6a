import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { BusyError } from "@coterie/host";
import { FileSystem } from "@coterie/storage/internal";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { realStateDisk, StateFiles } from "../../src/disk-state/index.ts";

test.serial("syncs and writers wait for a free file descriptor", async (t) => {
  const root = temporaryFolder(t);
  const path = join(root, "file");
  const { open } = FileSystem.prototype;
  let refusals = 0;
  FileSystem.prototype.open = (...given) =>
    refusals-- > 0
      ? Promise.reject(Object.assign(new Error("too many"), { code: "EMFILE" }))
      : open.apply(new FileSystem(root), given);
  t.teardown(() => {
    FileSystem.prototype.open = open;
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

test.serial("a received file is installed although SQLite gets no file descriptor at first", async (t) => {
  const cannotOpen = () => {
    throw Object.assign(new Error("unable to open database file"), { errcode: 14 });
  };
  // A connection needs one descriptor, and its first statement another one for the write-ahead log.
  let refusals = 0;
  const connect = (path) => {
    if (refusals-- > 0) cannotOpen();
    const database = realStateDisk.connect(path);
    let statementRefusals = 2;
    for (const name of ["exec", "prepare"]) {
      const call = database[name].bind(database);
      database[name] = (sql) => (statementRefusals-- > 0 ? cannotOpen() : call(sql));
    }
    refusals = 2;
    return database;
  };
  const format = { open: (file) => ({ file, closeReaders() {} }) };
  const root = temporaryFolder(t);
  const sender = new StateFiles(join(root, "sender"), format);
  (await sender.open()).file.exec(
    "CREATE TABLE numbers (number); INSERT INTO numbers VALUES (7); COMMIT; BEGIN",
  );
  const chunks = await Array.fromAsync(sender.transfer({}).copy());
  sender.close();
  const disk = { ...realStateDisk, connect };
  const receiver = new StateFiles(join(root, "receiver"), format, disk);
  await receiver.open();
  const installed = ({ file }) => file.get("SELECT number FROM numbers").number;
  t.is(await receiver.transfer({ verify: () => [], installed }).install(chunks), 7);
  receiver.close();

  Object.assign(disk, { connect: cannotOpen, syncFolder: async () => {} });
  await t.throwsAsync(receiver.open(), { code: "DISK_FAILED", message: /permission/ });
});
