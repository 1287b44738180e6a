import { randomBytes } from "node:crypto";
import { cp, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { adoptFolder } from "@coterie/host";
import { freePort, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster, recoverCluster, verifyBackup } from "../../src/index.ts";

const warnings: string[] = [];
process.removeAllListeners("warning").on("warning", ({ message }) => warnings.push(message));
const write = async (cluster, value) => (await cluster.store()).put("greeting", value);

async function place(t) {
  const folder = await temporaryFolder(t);
  const [path, key] = [(name) => join(folder, name), randomBytes(32).toString("hex")];
  Object.assign(process.env, { COTERIE_BACKUP_URL: path("bucket"), COTERIE_BACKUP_KEY: key });
  const open = (name, more = {}) => openCluster({ id: "a", directory: path(name), log() {}, ...more });
  return { path, open };
}

test.serial("an old copy of a folder starts only after adoptFolder [slow]", async (t) => {
  const { path, open } = await place(t);
  for (const value of ["first", "second"]) {
    const cluster = await open("a");
    await write(cluster, value);
    await cluster.close();
    if (value === "first") await cp(path("a"), path("copy"), { recursive: true });
  }
  await t.throwsAsync(open("copy"), { code: "CLUSTER_BACKUP", message: /is behind its backup/ });
  await adoptFolder(path("copy"));
  const copy = await open("copy");
  t.regex(copy.status().backup.problem, /is behind its backup/);
  await t.throwsAsync(copy.close(), { code: "CLUSTER_BACKUP" });
});

test.serial(
  "a failed last upload fails the stop of a node in a thread, and frees its folder [slow]",
  async (t) => {
    const { path, open } = await place(t);
    const cluster = await open("a", { thread: true });
    // The uploader may create the folder again before the file takes its place.
    let moves = 0;
    await until(async () => {
      await rename(path("bucket"), path(`away-${moves++}`));
      return writeFile(path("bucket"), "").then(
        () => true,
        () => false,
      );
    });
    await write(cluster, "last");
    await t.throwsAsync(cluster.close({ timeoutMs: 1_000 }), { code: "CLUSTER_BACKUP" });
    await (await open("a", { backup: false, exclusive: true })).close();
  },
);

test.serial("a recovery says whether the backup is ahead, and also works on a copy [slow]", async (t) => {
  const { path, open } = await place(t);
  const founders = ["a", "b", "c"];
  const seeds = await Promise.all(founders.map(async () => `tcp://127.0.0.1:${await freePort()}`));
  const [a, b, c] = await Promise.all(
    founders.map((id, i) => open(id, { id, founders, seeds, listen: seeds[i] })),
  );
  await write(a, "first");
  await a.close();
  await write(b, "second");
  const since = performance.now();
  await until(() => [b, c].some((one) => one.status().backup.ageMs + 5 < performance.now() - since));
  await Promise.all([b.close(), c.close()]);
  for (const id of "ba") {
    t.is((await recoverCluster({ directory: path(id) })).isBehindBackup, id === "a" || undefined);
    await new Promise(setImmediate);
    t.is(
      warnings.some((text) => /is ahead of this folder in store/.test(text)),
      id === "a",
    );
  }
  await cp(path("a"), path("copy"), { recursive: true });
  await recoverCluster({ directory: path("copy"), acceptLoss: true });
  await using survivor = await open("copy", { founders, seeds, listen: seeds[0] });
  t.is((await (await survivor.store()).get("greeting")).value, "first");
  t.is(survivor.status().backup.problem, undefined);
});

test("a shared node with a backup never runs in a process that lacks the option [slow]", async (t) => {
  const root = temporaryFolder(t);
  const backup = { url: join(root, "backup"), key: "7f3c9e1b5a8d2c4e6f0a1b3d5c7e9f2a" };
  const open = (options = {}) =>
    openCluster({ directory: join(root, "data"), log: () => {}, backup: false, ...options });
  {
    await using _ = await open();
    await t.throwsAsync(open({ backup }), { code: "HOST_FOLDER_IN_USE", message: /makes no backup/ });
  }
  await using owner = await open({ backup });
  await t.throwsAsync(open({ backup: { ...backup, url: join(root, "other") } }), {
    code: "HOST_FOLDER_IN_USE",
    message: /makes no backup at .*other/,
  });
  await using script = await open();
  const store = await script.store();
  await owner.close();
  await t.throwsAsync(store.put("key", "lost", { timeoutMs: 1_000 }));
  await using next = await open({ backup: { ...backup, url: `${backup.url}/` } });
  await store.put("key", "kept");
  t.is(next.host.id, next.status().id);
});

test("verifyBackup reports no dropped tokens for a cluster with its own name [slow]", async (t) => {
  const root = temporaryFolder(t);
  const backup = { url: join(root, "backup"), key: "7f3c9e1b5a8d2c4e6f0a1b3d5c7e9f2a" };
  const directory = join(root, "data");
  {
    await using cluster = await openCluster({ directory, cluster: "shop", log: () => {}, backup });
    await cluster.tokens.create({ name: "web", scopes: ["all"] });
  }
  const lines: string[] = [];
  t.like(await verifyBackup({ ...backup, log: (line) => lines.push(line) }), { problems: [] });
  t.notRegex(lines.join(), /tokens/);
});
