import { spawnSync } from "node:child_process";
import { cp, readFile, rename, rm, symlink, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, systemClock } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { fileDisk } from "@coterie/storage";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { readBundle, writeBundle } from "../../src/core/entries/bundle.ts";
import { leafHash } from "../../src/core/merkle/hashes.ts";
import {
  auditLedger,
  createKey,
  createSharedLedger,
  type Finding,
  type Ledger,
  verifierOf,
} from "../../src/index.ts";
import { openLedger } from "../../src/node/open-ledger.ts";
import { key, name, signer } from "../support/memory-ledger.ts";

/** Like `createLedger`, with smaller journal segments, which an audit reads completely. */
function openIn(folder: string, publishMs = 1_000): Promise<Ledger> {
  const settings = { name, publishMs, segmentBytes: 2 ** 19, witnesses: [], witnessMs: 1_000, sync: true };
  return openLedger({ disk: fileDisk(folder), clock: systemClock(), signer, settings });
}
const entriesOf = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, i) => `entry ${from + i}`);

/** A ledger with 700 entries and receipts from sizes 300 and 700, whose files the tests modify. */
class Scene {
  readonly folder: string;
  readonly receipts: readonly string[];
  readonly log: string;

  private constructor(folder: string, log: string, receipts: readonly string[]) {
    this.folder = folder;
    this.log = log;
    this.receipts = receipts;
  }

  static async make(t: ExecutionContext): Promise<Scene> {
    const folder = temporaryFolder(t);
    const receipts: string[] = [];
    await writeFile(join(folder, "key"), key);
    await using ledger = await openIn(folder);
    for (const size of [300, 700]) {
      await ledger.appendAll(entriesOf(ledger.size, size));
      receipts.push(await ledger.receipt(0));
    }
    return new Scene(folder, ledger.verifier, receipts);
  }

  path(name: string): string {
    return join(this.folder, "public", name);
  }

  /** Changes the entries of a file. */
  async edit(name: string, change: (entries: Uint8Array[]) => Uint8Array[]): Promise<void> {
    const { entries } = readBundle(await readFile(this.path(name)));
    await writeFile(this.path(name), writeBundle(change(entries)));
  }

  async findings(withReceipts = false): Promise<Pick<Finding, "what" | "first" | "last">[]> {
    const { findings } = await auditLedger(this.folder, { receipts: withReceipts ? this.receipts : [] });
    return findings.map(({ what, first, last }) => ({ what, ...(first !== undefined && { first, last }) }));
  }

  async texts(): Promise<string[]> {
    return (await auditLedger(this.folder)).findings.map(({ text }) => text);
  }

  open(): Promise<Ledger> {
    return openIn(this.folder);
  }
}

const forged = Buffer.from("forged");

test("an unchanged ledger has no findings, whether it is running or not [slow]", async (t) => {
  const scene = await Scene.make(t);
  t.deepEqual(await auditLedger(scene.folder, { receipts: scene.receipts }), { size: 700, findings: [] });
  await using ledger = await scene.open();
  await ledger.appendAll(entriesOf(700, 1_100));
  t.deepEqual(await auditLedger(scene.folder, { receipts: [await ledger.receipt(1_099)] }), {
    size: 1_100,
    findings: [],
  });
  const copy = join(scene.folder, "copy");
  await ledger.publish();
  await cp(scene.path(""), copy, { recursive: true });
  t.deepEqual(
    await auditLedger(copy, { log: scene.log }),
    { size: 1_100, findings: [] },
    "the public files alone",
  );
});

test("there are no findings while a ledger grows and publishes continuously [slow]", async (t) => {
  const scene = await Scene.make(t);
  await using ledger = await openIn(scene.folder, 0);
  let audits = 0;
  const growing = (async () => {
    while (audits < 5) {
      await ledger.appendAll(entriesOf(ledger.size, ledger.size + 100));
      await ledger.publish();
    }
  })();
  for (; audits < 5; audits++) {
    const { size, findings } = await auditLedger(scene.folder, { receipts: scene.receipts });
    t.true(size >= 700);
    t.deepEqual(findings, []);
  }
  await growing;
});

test("an edited entry is reported", async (t) => {
  const scene = await Scene.make(t);
  await scene.edit("tile/entries/001", (entries) => entries.with(44, forged));
  t.deepEqual(await scene.texts(), ["entry 300 was edited (tile/entries/001)"]);
  await using ledger = await scene.open();
  await t.throwsAsync(ledger.read(300), { code: "LEDGER_DAMAGED" });
  t.is(Buffer.from((await ledger.read(301))!).toString(), "entry 301");
});

test("a ledger builds no proof from a damaged tile, and does not copy a damaged entry", async (t) => {
  const scene = await Scene.make(t);
  const tile = await readFile(scene.path("tile/0/000"));
  await writeFile(scene.path("tile/0/000"), tile.fill(1, 32, 64));
  {
    await using ledger = await scene.open();
    await t.throwsAsync(ledger.receipt(0), { code: "LEDGER_DAMAGED", message: /tile\/0\/000/ });
    await t.notThrowsAsync(ledger.receipt(300));
  }
  await scene.edit("tile/entries/002.p/188", (entries) => entries.with(5, forged));
  await t.throwsAsync(scene.open(), { code: "LEDGER_DAMAGED", message: /tile\/entries\/002.p\/188/ });
});

test("deleted and inserted entries are reported", async (t) => {
  const scene = await Scene.make(t);
  await scene.edit("tile/entries/000", (entries) => entries.toSpliced(10, 3));
  await scene.edit("tile/entries/001", (entries) => entries.toSpliced(4, 0, forged));
  t.deepEqual(await scene.findings(), [
    { what: "deleted", first: 10, last: 12 },
    { what: "inserted", first: 260, last: 260 },
  ]);
  await rm(scene.path("tile/entries/000"));
  t.deepEqual((await scene.findings())[0], { what: "deleted", first: 0, last: 255 });
});

test("swapped entries are reported", async (t) => {
  const scene = await Scene.make(t);
  await scene.edit("tile/entries/000", (entries) => entries.with(3, entries[7]!).with(7, entries[3]!));
  t.deepEqual(await scene.texts(), [
    "entry 3 was reordered: entry 7 is there (tile/entries/000)",
    "entry 7 was reordered: entry 3 is there (tile/entries/000)",
  ]);
});

test("swapped files are reported", async (t) => {
  const scene = await Scene.make(t);
  await rename(scene.path("tile/entries/000"), scene.path("spare"));
  await rename(scene.path("tile/entries/001"), scene.path("tile/entries/000"));
  await rename(scene.path("spare"), scene.path("tile/entries/001"));
  t.deepEqual(await scene.texts(), [
    "entries 0 to 255 were reordered: entries 256 to 511 are there (tile/entries/000)",
    "entries 256 to 511 were reordered: entries 0 to 255 are there (tile/entries/001)",
  ]);
});

test("an entry that was edited together with its hash contradicts the hashes of the level above", async (t) => {
  const scene = await Scene.make(t);
  await scene.edit("tile/entries/001", (entries) => entries.with(44, forged));
  const tile = await readFile(scene.path("tile/0/001"));
  tile.set(leafHash(forged), 44 * 32);
  await writeFile(scene.path("tile/0/001"), tile);
  t.deepEqual(await scene.findings(), [{ what: "rewritten", first: 256, last: 511 }]);
});

test("an older receipt reveals a log that was cut off and signed again", async (t) => {
  const scene = await Scene.make(t);
  // With the key, a shorter and consistent log can be created.
  for (const part of ["public", "journal"]) await rm(join(scene.folder, part), { recursive: true });
  {
    await using ledger = await scene.open();
    await ledger.appendAll(entriesOf(0, 500));
  }
  const { log, receipts } = scene;
  t.deepEqual((await auditLedger(scene.folder, { log })).findings, []);
  const { findings } = await auditLedger(scene.folder, { log, receipts });
  t.deepEqual(findings, [
    { what: "cut", first: 500, last: 699, text: "entries 500 to 699 were cut off the end" },
  ]);
});

test("older receipts reveal a rewritten history, and where the changes begin", async (t) => {
  const scene = await Scene.make(t);
  for (const part of ["public", "journal"]) await rm(join(scene.folder, part), { recursive: true });
  {
    await using ledger = await scene.open();
    await ledger.appendAll(entriesOf(0, 800).with(400, "forged"));
  }
  const { findings } = await auditLedger(scene.folder, { log: scene.log, receipts: scene.receipts });
  t.deepEqual(
    findings.map(({ text }) => text),
    ["entries 300 to 699 were rewritten together with the hashes"],
  );
});

test("missing and damaged files are reported, and the ledger does not open", async (t) => {
  const scene = await Scene.make(t);
  await truncate(scene.path("tile/0/002.p/188"), 100);
  t.deepEqual(await scene.texts(), ["tile/0/002.p/188 is missing or damaged"]);
  await t.throwsAsync(scene.open(), { code: "LEDGER_DAMAGED" });
  await rm(scene.path("tile/1/000.p/2"));
  t.deepEqual((await scene.texts()).sort(), [
    "tile/0/002.p/188 is missing or damaged",
    "tile/1/000.p/2 is missing or damaged",
  ]);
  await rm(scene.path("checkpoint"));
  t.deepEqual(await scene.findings(), [{ what: "unsigned" }]);
  await t.throwsAsync(scene.open(), { code: "LEDGER_DAMAGED" });
});

test("a folder with fewer entries than were signed does not open", async (t) => {
  const scene = await Scene.make(t);
  await rm(join(scene.folder, "journal"), { recursive: true });
  await t.throwsAsync(scene.open(), { code: "LEDGER_DAMAGED" });
  t.deepEqual(await scene.texts(), ["journal is missing or damaged"]);
});

test("a ledger does not open with an older copy of its journal", async (t) => {
  const scene = await Scene.make(t);
  const segment = join(scene.folder, "journal", "0000000000000000.journal");
  const older = await readFile(segment);
  {
    await using ledger = await scene.open();
    await ledger.append("signed");
  }
  await writeFile(segment, older);
  await t.throwsAsync(scene.open(), { code: "JOURNAL_CORRUPT", message: /0000000000000000\.journal/ });
});

test("an audit uses the given key, and rejects receipts of other logs", async (t) => {
  const scene = await Scene.make(t);
  const log = verifierOf(createKey(name));
  t.deepEqual(
    (await auditLedger(scene.folder, { log })).findings.map(({ what }) => what),
    ["unsigned"],
  );
  await t.throwsAsync(auditLedger(scene.folder, { log, receipts: scene.receipts }), {
    code: "LEDGER_NOT_PROVEN",
  });
  await t.throwsAsync(auditLedger(tmpdir()), { code: "LEDGER_OPTION" });
  await t.throwsAsync(auditLedger(join(scene.folder, "none"), { log }), { message: /does not exist/ });
});

test("a shared ledger's folder has no journal and passes an audit", async (t) => {
  const directory = temporaryFolder(t);
  {
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    await using ledger = await createSharedLedger(host, { log: createRaft, voters: ["a"], key });
    await ledger.append("entry 0");
  }
  const folder = join(directory, "ledger/ledger");
  t.deepEqual(await auditLedger(folder, { log: verifierOf(key) }), { size: 1, findings: [] });
});

test("the command reports findings, verifies receipts, and exits with 1 on findings and errors [slow]", async (t) => {
  const scene = await Scene.make(t);
  const [receipt, entry] = [join(scene.folder, "receipt"), join(scene.folder, "entry")];
  await writeFile(receipt, scene.receipts[0]!);
  await writeFile(entry, "entry 0");
  const run = (...args: string[]) => {
    const main = join(import.meta.dirname, "../../src/run/main.ts");
    const { status, stdout } = spawnSync(process.execPath, ["--conditions=@coterie/source", main, ...args], {
      encoding: "utf8",
    });
    return { status, stdout };
  };
  t.deepEqual(run("verify", receipt, entry, "--log", scene.log), {
    status: 0,
    stdout: "entry 0 of example.com/audit, which had 300 entries\n",
  });
  await scene.edit("tile/entries/000", (entries) => entries.with(0, forged));
  t.deepEqual(run("audit", scene.folder), {
    status: 1,
    stdout: "entry 0 was edited (tile/entries/000)\n1 finding in 700 entries\n",
  });
  const witness = verifierOf(createKey("witness.example", "cosignature"));
  t.is(run("verify", receipt, entry, "--log", scene.log, "--witness", witness).status, 1);
});

test("neither the files of macOS nor a folder that cannot be listed are findings", async (t) => {
  const scene = await Scene.make(t);
  const journal = join(scene.folder, "journal");
  await writeFile(join(journal, "._0000000000000000.journal"), "x");
  t.deepEqual(await scene.findings(), []);
  // Not even root can list a link to itself.
  await rm(journal, { recursive: true });
  await symlink(journal, journal);
  await t.throwsAsync(scene.findings(), { code: "DISK_FAILED" });
});
