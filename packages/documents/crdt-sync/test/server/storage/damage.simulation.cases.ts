import type { Text } from "@coterie/crdt";
import { NodeHealth, seededRandom, withHost } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";
import { pick, World } from "@coterie/simulation";
import test from "ava";
import {
  type DocumentServer,
  type ExportedDocument,
  type ServeOptions,
  serveDocuments,
} from "../../../src/index.ts";
import { shortenJournal } from "../../support/servers.ts";

interface Node {
  readonly server: DocumentServer;
  readonly disk: Disk;
  readonly health: NodeHealth;
}

type Harm = (disk: Disk) => Promise<unknown>;

/** Servers in virtual time. Those in `alive` are each other's peers. */
async function start(nodes: number, options: ServeOptions = {}) {
  const said: string[] = [];
  const harms = new Map<string, Harm>();
  const failures: Error[] = [];
  const alive = new Set<string>();
  const world = new World<Node | null>({
    seed: "damage",
    nodes,
    async start(host) {
      await shortenJournal(host);
      await harms.get(host.id)?.(host.disk);
      harms.delete(host.id);
      const warn = (text: string): void => void said.push(`${host.id}: ${text}`);
      const health = new NodeHealth({ clock: host.clock, warn });
      const all = { peers: () => [...alive], ...options };
      return serveDocuments(withHost(host, { health, warn }), all).then(
        (server) => ({ server, disk: host.disk, health }),
        (error: Error) => {
          failures.push(error);
          return null;
        },
      );
    },
  });
  for (const id of world.ids) alive.add(id);
  const started = () => world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  await started();
  const ask = async <T>(id: string, act: (node: Node) => Promise<T>): Promise<T> => {
    let ended: Promise<T> | undefined;
    world.on(id, (node) => {
      const called = act(node!);
      const end = (): void => {
        ended = called;
      };
      called.then(end, end);
    });
    if (!(await world.until(() => ended !== undefined, 120_000))) throw new Error("The call has not ended.");
    return ended!;
  };
  return {
    world,
    said,
    failures,
    alive,
    ask,
    /** Resolves once the words are on this server's disk. */
    async write(id: string, name: string, words: string) {
      await ask(id, ({ server }) => server.use(name, (text: Text) => text.insert(text.length, words)));
      await world.runFor(20);
    },
    read: (id: string, name: string) => ask(id, ({ server }) => server.use(name, String)),
    /** Kills a server, harms its disk, and starts it again. */
    async restart(id: string, harm: Harm = async () => {}) {
      world.crash(id, "process");
      harms.set(id, harm);
      world.start(id);
      await started();
    },
  };
}

const journal = "crdt-sync/journal/0000000000000000.journal";
const folderOf = (name: string): string => `crdt-sync/documents/${Buffer.from(name).toString("hex")}`;
const fileOf = async (disk: Disk, name: string): Promise<string> =>
  `${folderOf(name)}/${(await disk.list(folderOf(name))).at(-1)}`;

async function contentOf(disk: Disk, path: string): Promise<Uint8Array> {
  await using file = await disk.open(path);
  // The journals of these tests have only zeros after this.
  return new Uint8Array(await file.read(0, 1 << 16));
}

async function overwrite(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  await using file = await disk.open(path, { create: true });
  await file.write(0, [bytes]);
  if (!path.endsWith(".journal")) await file.truncate(bytes.length);
}

/** Flips a bit at `share` of the bytes before the file's final zeros. */
async function flip(disk: Disk, path: string, share = 0.9): Promise<void> {
  const bytes = await contentOf(disk, path);
  bytes[Math.floor(share * bytes.findLastIndex((byte) => byte !== 0))]! ^= 1;
  await overwrite(disk, path, bytes);
}

async function flipWords(disk: Disk, path: string, words: string): Promise<void> {
  const bytes = await contentOf(disk, path);
  bytes[Buffer.from(bytes).indexOf(words)]! ^= 1;
  await overwrite(disk, path, bytes);
}

async function cut(disk: Disk, path: string): Promise<void> {
  await using file = await disk.open(path);
  await file.truncate((await file.size()) >> 1);
}

async function filesIn(disk: Disk, path: string): Promise<string[]> {
  const names = await disk.list(path).catch(() => []);
  if (names.length === 0) return /\.(snapshot|journal)$|extent$/.test(path) ? [path] : [];
  const files: string[] = [];
  for (const name of names) files.push(...(await filesIn(disk, `${path}/${name}`)));
  return files;
}

async function exported(server: DocumentServer): Promise<ExportedDocument[]> {
  const entries: ExportedDocument[] = [];
  for await (const entry of server.export()) entries.push(entry);
  return entries;
}

/** Too long for the journal, so that only the snapshot has it. */
const large = new Uint8Array((1 << 21) + 1).fill(7);
const corrupt = { code: "SNAPSHOT_CORRUPT", message: /crdt-sync\/documents\/[0-9a-f]+\/\d+\.snapshot/ };

const rounds = process.env.EVERY_PLACE ? 128 : 16;

test("damage to any file of one server is found and repaired, and no read is wrong [slow]", async (t) => {
  const { world, ask, write, read, restart, said } = await start(3, { idleMs: 300, history: {} });
  const random = seededRandom("harm");
  const texts = { a: "", b: "" };
  let found = 0;
  const attachment = await ask("n1", ({ server }) => server.attachments.put("a", Uint8Array.of(1, 2, 3)));
  for (let round = 0; round < rounds; round++) {
    const id = pick(random, world.ids);
    const files = () => ask(id, ({ disk }) => filesIn(disk, "crdt-sync"));
    const older = new Map<string, Uint8Array>();
    for (const path of await files()) older.set(path, await ask(id, ({ disk }) => contentOf(disk, path)));
    for (const name of ["a", "b"] as const) {
      texts[name] += ` ${round}`;
      await write(pick(random, world.ids), name, ` ${round}`);
    }
    await ask(id, ({ server }) => server.synchronize());
    await world.runFor(random.between(0, 3_000));
    const kind = ["flip", "cut", "remove", "older"][round % 4]!;
    const isDown = round % 8 < 4;
    const harm: Harm = async (disk) => {
      const path = pick(random, await filesIn(disk, "crdt-sync"));
      if (kind === "flip") return flip(disk, path, random.float());
      if (kind === "cut") return cut(disk, path);
      if (kind === "remove") return disk.remove(path);
      const folder = path.slice(0, path.lastIndexOf("/"));
      const old = older.has(path) ? path : [...older.keys()].find((one) => one.startsWith(`${folder}/`));
      if (old !== path) await disk.remove(path);
      if (old !== undefined) await overwrite(disk, old, older.get(old)!);
    };
    const before = said.length;
    if (isDown) await restart(id, harm);
    else await ask(id, ({ disk }) => harm(disk));
    const verify = () => ask(id, ({ health }) => health.verify());
    if (random.float() < 0.5) await verify();
    t.deepEqual({ a: await read(id, "a"), b: await read(id, "b") }, texts, `round ${round}`);
    t.deepEqual(
      await ask(id, ({ server }) => server.attachments.get("a", attachment)),
      Uint8Array.of(1, 2, 3),
    );
    await verify();
    await world.runFor(1_000);
    const { problems, damageFound, repairs } = world.node(id)!.health.metrics();
    t.deepEqual([problems, repairs], [0, damageFound], said.slice(before).join("\n"));
    if (said.length > before) found++;
  }
  t.true(found >= 8, `${found} rounds had damage that mattered`);
  t.deepEqual(
    said.filter((line) => !/corrupt|repaired|written again|has replaced/.test(line)),
    [],
  );
});

test("a server without peers repairs its files from memory and from its journal", async (t) => {
  const { world, ask, write, read, restart, said } = await start(1, { peers: [], idleMs: 1_000 });
  await write("n1", "closed", "saved and closed");
  await world.runFor(2_000);
  await write("n1", "unsaved", "only in the journal");
  await ask("n1", async ({ disk }) => flip(disk, await fileOf(disk, "closed")));
  await ask("n1", ({ health }) => health.verify());
  await world.runFor(100);
  await ask("n1", ({ disk }) => disk.remove(journal));
  await ask("n1", ({ health }) => health.verify());
  await restart("n1");
  t.deepEqual(
    [await read("n1", "closed"), await read("n1", "unsaved")],
    ["saved and closed", "only in the journal"],
  );
  t.regex(said.join("\n"), /closed is damaged.*\n.*closed was repaired.*\n.*missing.*\n.*from memory\.$/);

  // The document is open, and the new journal lacks its first change.
  await ask("n1", async ({ disk }) => disk.remove(await fileOf(disk, "closed")));
  await ask("n1", ({ health }) => health.verify());
  await world.runFor(100);
  await restart("n1");
  t.is(await read("n1", "closed"), "saved and closed");
});

test("a file without a good copy is refused on all servers, stops nothing else, and is restored by an import [slow]", async (t) => {
  const { world, ask, write, read, restart, alive } = await start(2);
  alive.delete("n2");
  await write("n1", "other", "words");
  const id = await ask("n1", ({ server }) => server.attachments.put("d", large));
  const backup = await ask("n1", ({ server }) => exported(server));
  const hidden = backup.find(({ isInternal }) => isInternal)!;
  const path = await ask("n1", ({ disk }) => fileOf(disk, hidden.name));
  await restart("n1", (disk) => flip(disk, path, 0));
  alive.add("n2");
  for (const node of world.ids) {
    await ask(node, ({ server }) => server.synchronize({ timeoutMs: 5_000 }));
    await t.throwsAsync(
      ask(node, ({ server }) => server.attachments.get("d", id)),
      corrupt,
    );
    t.is(await read(node, "other"), "words");
  }
  await t.throwsAsync(
    ask("n1", ({ server }) => exported(server)),
    corrupt,
  );
  t.like(await ask("n2", ({ server }) => exported(server)), [{ name: "other" }]);
  t.is(await ask("n1", ({ disk }) => fileOf(disk, hidden.name)), path, "the damaged file is kept");
  await ask("n1", ({ server }) => server.import(hidden));
  t.is((await ask("n2", ({ server }) => server.attachments.get("d", id)))?.length, large.length);
});

test("a missing document is not taken for a new one, and waits for peers that are found late", async (t) => {
  const { world, ask, write, read, restart, alive } = await start(2, { idleMs: 100 });
  await write("n1", "d", "words");
  await ask("n1", ({ server }) => server.synchronize());
  await world.runFor(1_000);
  // A new journal has none of the saved changes.
  await ask("n1", ({ disk }) => disk.remove(journal));
  await ask("n1", ({ health }) => health.verify());
  alive.delete("n2");
  await restart("n1", async (disk) => disk.remove(await fileOf(disk, "d")));
  await t.throwsAsync(read("n1", "d"), corrupt);
  t.like(await ask("n1", ({ server }) => server.list()), { documents: [{ name: "d" }] });
  await restart("n1");
  world.at(world.now + 3_000, () => alive.add("n2"));
  t.is(await read("n1", "d"), "words");
});

test("a damaged journal keeps its intact changes, and documents are refused until a peer has filled the gaps", async (t) => {
  const { world, ask, write, read, restart, alive } = await start(2);
  await write("n1", "shared", "known to both");
  await ask("n1", ({ server }) => server.synchronize());
  alive.delete("n2");
  await write("n1", "own", "known to one");
  await restart("n1", (disk) => flipWords(disk, journal, "known to both"));
  await t.throwsAsync(read("n1", "shared"), { code: "JOURNAL_CORRUPT", message: new RegExp(journal) });
  await restart("n1");
  await t.throwsAsync(
    ask("n1", ({ server }) => exported(server)),
    { code: "JOURNAL_CORRUPT" },
  );
  await t.throwsAsync(
    ask("n1", ({ server }) => server.attachments.put("shared", Uint8Array.of(1))),
    { code: "JOURNAL_CORRUPT" },
  );
  t.is(world.node("n1")!.health.problems.length, 1);
  alive.add("n2");
  t.deepEqual([await read("n1", "shared"), await read("n1", "own")], ["known to both", "known to one"]);
  t.deepEqual(world.node("n1")!.health.problems, []);
  await world.runFor(100);
  alive.delete("n2");
  await restart("n1");
  t.is(await read("n1", "shared"), "known to both", "the repair is not needed again");
});

test("a server without peers does not start from a damaged journal", async (t) => {
  const { write, restart, failures } = await start(1, { peers: [] });
  await write("n1", "d", "words");
  await restart("n1", (disk) => disk.remove(journal));
  t.like(failures, [{ code: "JOURNAL_CORRUPT", file: journal }]);
});

test("a server with an empty disk does not reuse the replica ids of its lost changes", async (t) => {
  const { world, ask, write, read, restart, alive } = await start(2);
  await write("n1", "d", "first");
  await ask("n1", ({ server }) => server.synchronize());
  const { epoch } = world.host("n1")!;
  alive.delete("n2");
  world.crash("n1");
  world.wipe("n1");
  await restart("n1");
  t.is(world.host("n1")!.epoch, epoch);
  await write("n1", "d", "other");
  alive.add("n2");
  await ask("n1", ({ server }) => server.synchronize());
  for (const id of world.ids) t.regex(await read(id, "d"), /^(firstother|otherfirst)$/);
});

test("calls stop waiting for a server once it is no longer a peer", async (t) => {
  const { world, ask, alive } = await start(3);
  world.crash("n3");
  world.at(world.now + 2_000, () => alive.delete("n3"));
  const wait = { timeoutMs: 5_000 };
  await t.notThrowsAsync(
    ask("n1", ({ server }) => Promise.all([server.synchronize(wait), server.reauthorize({}, wait)])),
  );
});
