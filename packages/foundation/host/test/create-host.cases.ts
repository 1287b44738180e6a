import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { fileDisk, lockFolder, openAtomicFile, openJournal } from "@coterie/storage";
import test from "ava";
import { formatOf, raiseFormat } from "../src/data-format.ts";
import {
  adoptFolder,
  createHost,
  FolderInUseError,
  ForeignFolderError,
  folderOwner,
  type HostOptions,
} from "../src/index.ts";
import { encrypted } from "./support/encrypted.ts";

const listen = "tcp://127.0.0.1:*";

async function folder(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-host-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

test("the epoch increases with every start in a folder", (t) =>
  folder(async (directory) => {
    for (let start = 1; start <= 3; start++) {
      const host = await createHost({ id: "a", listen, directory });
      t.is(host.epoch, start);
      await host[Symbol.asyncDispose]();
    }
  }));

test("a folder belongs to one node of one cluster", (t) =>
  folder(async (directory) => {
    const host = await createHost({ id: "a", listen, directory, cluster: "one" });
    await host[Symbol.asyncDispose]();
    await t.throwsAsync(createHost({ id: "b", listen, directory, cluster: "one" }), {
      instanceOf: ForeignFolderError,
    });
    await t.throwsAsync(createHost({ id: "a", listen, directory, cluster: "two" }), {
      instanceOf: ForeignFolderError,
    });
  }));

test("a folder of a later format is refused with the release that it needs, and is not changed", (t) =>
  folder(async (directory) => {
    const start = async (): Promise<void> =>
      (await createHost({ id: "a", listen, directory }))[Symbol.asyncDispose]();
    const host = join(directory, "host");
    await start();
    for (const name of ["format-9-needs-2.3.0", "format-10-needs-2.4.0"])
      await writeFile(join(host, name), "");
    const contents = async (): Promise<unknown> =>
      Promise.all((await readdir(host)).map(async (name) => [name, await readFile(join(host, name))]));
    const before = await contents();
    for (const use of [start, () => folderOwner(directory), () => adoptFolder(directory)])
      await t.throwsAsync(use, {
        code: "HOST_NEWER_DATA",
        message: /has format 10.*Coterie release 2\.4\.0/,
      });
    t.deepEqual(await contents(), before);
  }));

/** Leaves the folder as Coterie 1.x would: with an identity, and without the marker of 2.0. */
async function asOfFirstRelease(directory: string): Promise<void> {
  await (await createHost({ id: "a", listen, directory })).close();
  await rm(join(directory, "host/format-4-needs-2.0.0"));
}

const filesOf = async (directory: string): Promise<unknown> =>
  Promise.all(
    (await readdir(join(directory, "host")))
      // Closing the lock file would release this process's lock.
      .map(async (name) => [
        name,
        name.startsWith("lock") || (await readFile(join(directory, "host", name))),
      ]),
  );

test("a start and an adoption mark the folder, and raiseFormat raises it only for later formats", (t) =>
  folder(async (directory) => {
    await asOfFirstRelease(directory);
    await adoptFolder(directory);
    t.is(await formatOf(fileDisk(directory)), 4);
    await asOfFirstRelease(directory);
    await using host = await createHost({ id: "a", listen, directory });
    t.is(await formatOf(host.disk), 4);
    const before = await filesOf(directory);
    await raiseFormat(host);
    await raiseFormat(host, { format: 3, release: "0.5.0" });
    t.deepEqual(await filesOf(directory), before);
    await raiseFormat(host, { format: 5, release: "2.1.0" });
    t.is(await formatOf(host.disk), 5);
  }));

test("a folder of 1.x stays unchanged while it is held, read, or started under another id", (t) =>
  folder(async (directory) => {
    await asOfFirstRelease(directory);
    const before = await filesOf(directory);
    {
      await using _lock = await lockFolder(directory);
      for (const use of [() => createHost({ id: "a", listen, directory }), () => adoptFolder(directory)])
        await t.throwsAsync(use, { instanceOf: FolderInUseError, message: /Coterie 1\.x.*From 1\.x/ });
    }
    await t.throwsAsync(createHost({ id: "b", listen, directory }), { instanceOf: ForeignFolderError });
    t.deepEqual(await folderOwner(directory), { cluster: "coterie", id: "a" });
    t.deepEqual(await filesOf(directory), before);
    await using _host = await createHost({ id: "a", listen, directory });
    await t.throwsAsync(createHost({ id: "a", listen, directory }), { message: /stop the other one/ });
  }));

test("an invalid id does not take a folder, and a folder that earlier versions gave to such an id can be used", (t) =>
  folder(async (directory) => {
    const withoutId = { listen, directory } as HostOptions;
    await t.throwsAsync(createHost(withoutId), { code: "ERR_INVALID_NODE_ID" });
    t.deepEqual(await readdir(directory), []);
    const identity = await openAtomicFile(fileDisk(directory), "host/identity");
    await identity.replace(Buffer.from(JSON.stringify({ cluster: "coterie", epoch: 1 })));
    await using host = await createHost({ ...withoutId, id: "a" });
    t.is(host.epoch, 1);
    await t.throwsAsync(createHost(undefined as never), {
      code: "HOST_OPTION",
      message: /an object of options/,
    });
  }));

test("a folder is used by one host at a time", (t) =>
  folder(async (directory) => {
    const host = await createHost({ id: "a", listen, directory });
    await t.throwsAsync(createHost({ id: "a", listen, directory }), { instanceOf: FolderInUseError });
    await host[Symbol.asyncDispose]();
    await (await createHost({ id: "a", listen, directory }))[Symbol.asyncDispose]();
  }));

test("createHost leaves nothing open if it fails", (t) =>
  folder(async (directory) => {
    const host = await createHost({ id: "a", listen, directory: join(directory, "a") });
    const taken = { id: "b", listen: host.transport.address, directory: join(directory, "b") };
    await t.throwsAsync(createHost(taken), { code: "ERR_ADDRESS_IN_USE" });
    await t.throwsAsync(createHost({ ...taken, listen, peers: { c: "nowhere" } }));
    const other = await createHost({ ...taken, listen });
    await other[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
  }));

test("the first failure is the one reported", (t) =>
  folder(async (directory) => {
    const host = await createHost({ id: "a", listen, directory });
    host.fail(new Error("first"));
    host.fail(new Error("second"));
    t.is(host.failed.reason.message, "first");
    await host[Symbol.asyncDispose]();
  }));

test("a journal is encrypted with one line", (t) =>
  folder(async (directory) => {
    const key = new Uint8Array(32).fill(7);
    const options: HostOptions = { id: "a", listen, directory, disk: (files) => encrypted(files, key) };
    const journalOf = async (wanted: HostOptions, replay: (record: Uint8Array) => void) => {
      await using host = await createHost(wanted);
      await using journal = await openJournal(host.disk, { folder: "log", replay, segmentBytes: 8192 });
      await journal.append([Buffer.from("a secret")]);
    };
    await journalOf(options, () => {});
    const records: string[] = [];
    await journalOf(options, (record) => records.push(Buffer.from(record).toString()));
    t.deepEqual(records, ["a secret"]);
    const [name] = await readdir(join(directory, "log"));
    t.false((await readFile(join(directory, "log", name!))).includes("secret"));
    await t.throwsAsync(
      journalOf({ id: "a", listen, directory }, () => {}),
      { code: "JOURNAL_CORRUPT" },
    );
  }));

/** `host/identity` as commit c4da70b wrote it: node n1 of cluster shop, started three times. */
const stored = "YXRvbQEAAAAmAAAAAXkhbXsiY2x1c3RlciI6InNob3AiLCJpZCI6Im4xIiwiZXBvY2giOjN9";

test("a folder of an earlier version can be opened, and its epoch continues", (t) =>
  folder(async (directory) => {
    await mkdir(join(directory, "host"));
    await writeFile(join(directory, "host/identity"), Buffer.from(stored, "base64"));
    await t.throwsAsync(createHost({ id: "n1", listen, directory }), { instanceOf: ForeignFolderError });
    await using host = await createHost({ id: "n1", listen, directory, cluster: "shop" });
    t.is(host.epoch, 4);
  }));

test("if the epochs of a folder are used up, the error says what to do", (t) =>
  folder(async (directory) => {
    const identity = await openAtomicFile(fileDisk(directory), "host/identity");
    const used = { cluster: "coterie", id: "a", epoch: 2 ** 21 - 1 };
    await identity.replace(Buffer.from(JSON.stringify(used)));
    await (await createHost({ id: "a", listen, directory }))[Symbol.asyncDispose]();
    await t.throwsAsync(createHost({ id: "a", listen, directory }), {
      code: "HOST_FOLDER_WORN",
      message: /add it again with an empty folder/,
    });
  }));

test("the background check repairs the identity of a running node, and the metrics tell", (t) =>
  folder(async (directory) => {
    await using host = await createHost({ id: "a", listen, directory });
    await rm(join(directory, "host/identity"));
    await host.health!.verify();
    t.true((await readdir(join(directory, "host"))).includes("identity"));
    const unmeasure = host.measure!("own", () => ({ count: 3 }));
    t.like(host.metrics!(), { health_damage_found: 1, own_count: 3 });
    unmeasure();
    t.is(host.metrics!().own_count, undefined);
  }));

test("only a folder that a node has used is adopted, and folders of earlier versions stay one cluster", (t) =>
  folder(async (root) => {
    await mkdir(join(root, "empty/host"), { recursive: true });
    t.is(await folderOwner(join(root, "absent")), undefined);
    await t.throwsAsync(adoptFolder(join(root, "empty")), { name: "HostOptionError" });
    const marks: string[] = [];
    for (const [id, cluster] of Object.entries({ a: "shop", b: "shop", c: "blog" })) {
      const directory = join(root, id);
      const file = await openAtomicFile(fileDisk(directory), "host/identity");
      await file.replace(new TextEncoder().encode(JSON.stringify({ cluster, id, epoch: 3 })));
      await adoptFolder(directory, { cluster: "staging" });
      await using host = await createHost({ id, listen, directory, cluster: "staging" });
      t.deepEqual([host.epoch, host.foundCluster!([id, "x"])], [1_004, false]);
      marks.push(host.founderMarks!().join());
      await t.throwsAsync(adoptFolder(directory), { instanceOf: FolderInUseError });
    }
    t.true(marks[0] === marks[1] && marks[0] !== marks[2]);
  }));

test("a node that cannot store its cluster's identity warns once, and repeats the write [slow]", (t) =>
  folder(async (directory) => {
    const warnings: string[] = [];
    const logger = { info() {}, error() {}, warn: (_: unknown, text: string) => warnings.push(text) };
    await using host = await createHost({ id: "a", listen, directory, logger });
    const file = join(directory, "host/identity");
    await rm(file);
    await mkdir(file);
    await t.throwsAsync(host.beginCluster!());
    await t.throwsAsync(host.beginCluster!());
    t.is(warnings.filter((text) => /cannot store its cluster's identity/.test(text)).length, 1);
    await rm(file, { recursive: true });
    const isStored = (): Promise<boolean> =>
      readFile(file, "utf8").then(
        (text) => text.includes('"settled":true'),
        () => false,
      );
    while (!(await isStored())) await new Promise((resolve) => setTimeout(resolve, 20));
    t.true(await host.beginCluster!());
  }));

test.serial("a host starts on a file system without locks only at its own risk", (t) =>
  folder(async (directory) => {
    t.teardown(() => mock.reset());
    mock.method(process.getBuiltinModule("node:sqlite").DatabaseSync.prototype, "exec", () => {
      throw Object.assign(new Error("disk I/O error"), { errcode: 10 });
    });
    const options = { id: "a", listen, directory };
    await t.throwsAsync(createHost(options), {
      name: "FolderLockError",
      message: /riskUnlockedFolder: true/,
    });
    await t.throwsAsync(createHost({ ...options, riskUnlockedFolder: "yes" }), { name: "HostOptionError" });
    await using host = await createHost({ ...options, riskUnlockedFolder: true });
    t.is(host.epoch, 1);
  }),
);
