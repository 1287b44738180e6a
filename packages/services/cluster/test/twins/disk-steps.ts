import { StateFiles } from "@coterie/service-kit/internal/disk";

const bytes = Uint8Array.of(1, 2, 3);

/** Uses each method of both disks, and yields a name and a result after each step. `root` is the folder of `disk`. */
export async function* diskSteps({ disk, stateDisk }, root) {
  yield* plainSteps(disk);
  yield* fileSteps(stateDisk, `${root}/files`);
  yield* databaseSteps(stateDisk, `${root}/state/a.sqlite`);
}

async function* plainSteps(disk) {
  yield ["create folders", await disk.createFolder("plain/inner")];
  const file = await disk.open("plain/a", { create: true });
  for (const length of [3, 3, 100_000]) {
    await file.write(0, [new Uint8Array(length).fill(1)]);
    yield [`sync ${length} bytes`, await file.sync()];
  }
  await Promise.all([file.write(0, [bytes]), file.sync(), file.write(3, [bytes]), file.sync()]);
  yield ["sync twice at once"];
  await file.truncate(2);
  yield ["sync a truncation", await file.sync()];
  await file.write(0, [bytes]);
  await file.close();
  const again = await disk.open("plain/a");
  yield ["sync what another handle wrote", await again.sync()];
  await again.close();
  yield ["sync a new name", await disk.syncFolder("plain")];
  await disk.rename("plain/a", "plain/b");
  yield ["sync a rename", await disk.syncFolder("plain")];
  await disk.remove("plain/b");
  yield ["sync a removal", await disk.syncFolder("plain")];
}

async function* fileSteps(disk, folder) {
  const [a, b] = [`${folder}/a`, `${folder}/b`];
  const write = async (path, ...chunks) => {
    const writer = await disk.openWriter(path);
    for (const chunk of chunks) await writer.write(chunk);
    return writer;
  };
  const sizes = async () => [...(await disk.usage(folder)).files].sort();
  yield ["measure a missing folder", [await sizes(), (await disk.availableBytes(folder)) > 0]];
  yield ["create folders for states", await disk.createFolder(`${folder}/inner`)];
  yield [
    "use a missing file",
    [disk.stat(a), await disk.remove(a), await disk.syncFile(a).catch(({ code }) => code)],
  ];
  const writer = await write(a, bytes, bytes);
  yield ["sync a writer", await writer.sync()];
  await writer.close();
  for (const path of [a, `${folder}/inner/c`]) await (await write(path, Uint8Array.of(9))).close();
  yield ["sync an overwritten file", await disk.syncFile(a)];
  yield ["measure a folder", await sizes()];
  const reader = disk.openReader(a);
  for (const rename of ["rename", "renameNow"]) {
    await (await write(b, bytes)).close();
    const identities = [a, b].map((path) => disk.stat(path).identity);
    await disk[rename](b, a);
    yield [rename, [identities.indexOf(disk.stat(a).identity), disk.stat(a).size, disk.stat(b)]];
    yield [`sync after ${rename}`, await disk.syncFolder(folder)];
  }
  await disk.remove(a);
  for (const read of ["read", "readNow"])
    for (const position of [4, 0, 6]) {
      const into = new Uint8Array(4);
      yield [`${read} a replaced file at ${position}`, [await reader[read](position, into), ...into]];
    }
  reader.close();
  yield ["measure after a removal", await sizes()];
}

async function* databaseSteps(disk, path) {
  const open = (file, isNew) => {
    if (isNew) file.exec("CREATE TABLE parts (value); COMMIT; BEGIN");
    return { file, store: () => file.exec("COMMIT; BEGIN"), closeReaders() {} };
  };
  const files = new StateFiles(path, { open }, disk);
  const insert = ({ file }) => file.exec("INSERT INTO parts VALUES (zeroblob(9000)); COMMIT; BEGIN");
  const count = (file) => file.get("SELECT count(*) AS count FROM parts").count;
  yield ["open a state", count((await files.open()).file)];
  for (const round of ["first", "second"]) {
    insert(files.opened);
    yield [`sync the ${round} commit`, await files.sync()];
    const reader = files.opened.file.reader();
    insert(files.opened);
    yield [`read the ${round} commit`, count(reader)];
    yield [`${round} checkpoint behind a reader`, await disk.checkpoint(path)];
    reader.close();
    yield [`${round} checkpoint`, await disk.checkpoint(path)];
  }
  yield ["commit", insert(files.opened)];
  yield ["checkpoint without the thread", files.opened.file.get("PRAGMA wal_checkpoint(PASSIVE)")];
  insert(files.opened);
  yield ["close a state", [files.close(), disk.stat(`${path}-wal`)]];
  yield ["open it again", count((await files.open()).file)];
  yield ["restore a state", count((await files.restore(async (into) => insert(into))).file)];
  yield ["clear a state", count((await files.clear()).file)];
  yield ["destroy a state", await files.destroy(async () => files.close())];
}
