import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileDisk, openMirroredFile } from "@coterie/storage";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../src/index.ts";

test("the only node refuses a journal that went back, names the file, and changes nothing [slow]", async (t) => {
  const options = { directory: temporaryFolder(t), log: () => {} };
  const name = "raft-groups/journal/0000000000000000.journal";
  const path = join(options.directory, name);
  let older = Buffer.alloc(0);
  {
    await using cluster = await openCluster(options);
    const store = await cluster.store();
    await store.put("order", "new");
    older = readFileSync(path);
    await store.put("order", "paid");
  }
  const good = readFileSync(path);
  writeFileSync(path, older);
  const error = await t.throwsAsync(openCluster(options), { code: "JOURNAL_CORRUPT" });
  t.true(error.message.includes(name), error.message);
  writeFileSync(path, good);
  await using cluster = await openCluster(options);
  t.is((await (await cluster.store()).get("order"))?.value, "paid");
});

test("a node whose whole disk went back by several starts catches up without an operator [slow]", async (t) => {
  const root = temporaryFolder(t);
  const lines: string[] = [];
  const log = (line: string) => lines.push(line);
  await using first = await openCluster({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: join(root, "a"),
    log,
  });
  const options = { id: "b", directory: join(root, "b"), seeds: [first.host.transport.address], log };
  const write = async (value: string) => {
    await using second = await openCluster(options);
    await (await second.store()).put("order", value);
  };
  await write("new");
  // A snapshot of a disk keeps the creation time of the stamp, by which a node recognizes a copy. So only the epoch goes back.
  const filter = (path: string) => !path.startsWith(join(options.directory, "host"));
  cpSync(options.directory, join(root, "snapshot"), { recursive: true, filter });
  await write("paid");
  await write("sent");
  for (const entry of readdirSync(options.directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && filter(path)) rmSync(path);
  }
  cpSync(join(root, "snapshot"), options.directory, { recursive: true });
  const identity = await openMirroredFile(fileDisk(options.directory), "host/identity", () => {});
  await identity.replace({ ...identity.value, epoch: 1 });

  await using second = await openCluster(options);
  await second.ready();
  t.is((await (await second.store()).get("order"))?.value, "sent");
  await (await second.store()).put("order", "delivered");
  t.regex(lines.join("\n"), /a refuses b: b runs on an older state of its folder/);
  t.is(second.host.restoredAt, second.host.epoch);
});

test("the only node does not take a folder that has vanished for a new one [slow]", async (t) => {
  const options = { directory: temporaryFolder(t), log: () => {} };
  {
    await using cluster = await openCluster(options);
    await cluster.documents();
  }
  rmSync(join(options.directory, "crdt-sync"), { recursive: true });
  {
    await using cluster = await openCluster(options);
    await t.throwsAsync(cluster.documents(), { code: "JOURNAL_CORRUPT", message: /crdt-sync/ });
    mkdirSync(join(options.directory, "crdt-sync"));
    await cluster.documents();
  }
  rmSync(join(options.directory, "raft-groups/journal"), { recursive: true });
  await t.throwsAsync(openCluster(options), { code: "JOURNAL_CORRUPT", message: /raft-groups.journal/ });
});

test("a node repairs its journal, its store and its documents from another node, which it can then replace [slow]", async (t) => {
  const [root, lines] = [temporaryFolder(t), [] as string[]];
  const at = (id: string) => ({
    ...{ id, directory: join(root, id), store: { folder: join(root, id, "store") } },
    log: (line: string) => lines.push(line),
  });
  await using first = await openCluster({ ...at("a"), listen: "tcp://127.0.0.1:*" });
  const options = { ...at("b"), seeds: [first.host.transport.address] };
  const files = (pattern: RegExp) =>
    readdirSync(options.directory, { recursive: true, encoding: "utf8" })
      .filter((name) => pattern.test(name))
      .map((name) => join(options.directory, name));
  const journal = /^raft-groups.*\.journal$/;
  let older = Buffer.alloc(0);
  const damages = [
    [/store\.sqlite/, () => truncateSync(files(/^store.*\.sqlite$/)[0]!, 5_000)],
    [/crdt-sync/, () => rmSync(files(/^crdt-sync.journal.*\.journal$/).sort()[0]!)],
    [/a good copy of all groups/, () => writeFileSync(files(journal).sort()[0]!, older)],
  ] as const;
  let second = await openCluster(options);
  t.teardown(() => second.close());
  for (const [round, [repair, damage]] of damages.entries()) {
    const { store, documents } = await second.services(["store", "documents"]);
    if (round === 2) older = readFileSync(files(journal).sort()[0]!);
    await store.put(`${round}`, "kept");
    await documents.use("notes", (text) => "insert" in text && text.insert(0, `${round}`));
    await documents.synchronize();
    await second.close();
    damage();
    lines.length = 0;
    second = await openCluster(options);
    await second.ready({ timeoutMs: 60_000 });
    await until(() => repair.test(lines.join()));
  }
  await first.leave();
  const { store, documents } = await second.services(["store", "documents"]);
  t.deepEqual(
    [(await store.range({ prefix: "" })).entries.length, await documents.use("notes", String)],
    [3, "210"],
  );
});
