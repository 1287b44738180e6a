import { spawnSync } from "node:child_process";
import fs, { type Stats } from "node:fs";
import { mkdtemp, open, readdir, rm, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";
import { needs } from "@coterie/test-support";
import test from "ava";
import { fileDisk, isDamage, lockFolder, openJournal } from "../../src/index.ts";
import { FileSystem } from "../../src/internal.ts";
import { canMount, ownMounts } from "../support/namespaces.ts";

async function folder(use: (root: string) => Promise<unknown>): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "coterie-disk-"));
  try {
    await use(root);
  } finally {
    await rm(root, { recursive: true });
  }
}

/** Runs `use` while a function of `node:fs` is replaced. */
async function withFs<T>(name: string, replacement: unknown, use: () => Promise<T>): Promise<T> {
  const real = fs[name];
  fs[name] = replacement;
  syncBuiltinESMExports();
  try {
    return await use();
  } finally {
    fs[name] = real;
    syncBuiltinESMExports();
  }
}

/** Runs `use` with a hook before each `fsync`; `found` is the file or folder that is synced. */
function withSync<T>(sync: (found: Stats) => Promise<void>, use: () => Promise<T>): Promise<T> {
  const real = fs.fsync;
  const hooked = (fd: number, done: fs.NoParamCallback) =>
    void sync(fs.fstatSync(fd)).then(() => real(fd, done), done);
  return withFs("fsync", hooked, use);
}

test.serial("every parent folder is made durable, also one that an earlier process created", (t) =>
  folder(async (root) => {
    const inodeOf = async (path: string) => {
      const file = await open(path);
      const { ino } = await file.stat();
      await file.close();
      return ino;
    };
    for (const _life of ["first", "second"]) {
      const synced = new Set();
      await withSync(
        async ({ ino }) => void synced.add(ino),
        () => fileDisk(join(root, "data/a")).createFolder("journal"),
      );
      for (const above of [dirname(root), root, join(root, "data"), join(root, "data/a")])
        t.true(synced.has(await inodeOf(above)), above);
    }
  }),
);

test.serial("the error for a file system that cannot sync folders names it and says what to do", (t) =>
  folder(async (root) => {
    const refuse = async (found: Stats) => {
      if (found.isDirectory())
        throw Object.assign(new Error("EINVAL: invalid argument, fsync"), {
          code: "EINVAL",
          syscall: "fsync",
        });
    };
    const error = await withSync(refuse, () => t.throwsAsync(fileDisk(root).createFolder("journal")));
    t.like(error, { code: "DISK_FAILED", fault: "unfit" });
    t.true(error.message.includes(join(root, "journal")), error.message);
    t.regex(error.message, /give a folder on a disk of this machine/);
  }),
);

test("a file where a folder should be causes an error", (t) =>
  folder(async (root) => {
    await writeFile(join(root, "journal"), "");
    await t.throwsAsync(fileDisk(root).createFolder("journal"), { code: "DISK_FAILED", message: /EEXIST/ });
  }));

needs(
  "the right to mount",
  canMount,
  test,
)("a read-only file system is reported as read-only, not as missing", (t) =>
  folder(async (root) => {
    const program = `
      const { fileDisk } = await import(${JSON.stringify(import.meta.resolve("../../src/index.ts"))});
      await fileDisk(process.argv[1] + "/data/a").createFolder("journal").catch((e) => console.log(e.fault, e.message));
    `;
    const script = 'mount -t tmpfs -o ro none "$0" && exec "$@"';
    const node = [process.execPath, ...process.execArgv, "--input-type=module", "-e", program, root];
    const [command, ...args] = ownMounts;
    const { stdout, stderr, status } = spawnSync(command, [...args, "sh", "-c", script, root, ...node], {
      encoding: "utf8",
    });
    t.is(status, 0, stderr);
    t.regex(stdout, /^read-only .*mount it for writing/);
    t.true(stdout.includes(join(root, "data")), stdout);
  }),
);

/** Runs `use` while syncs hang and intervals do not fire by themselves. `use` gets functions that end a sync and pass time. */
async function withHangingSyncs(use: (endSync: () => void, pass: (ms: number) => void) => Promise<void>) {
  const sync = fs.fdatasync;
  const hanging: (() => void)[] = [];
  Object.assign(fs, { fdatasync: (_fd: number, done: () => void) => void hanging.push(done) });
  syncBuiltinESMExports();
  mock.timers.enable({ apis: ["setInterval"] });
  try {
    await use(
      () => hanging.shift()!(),
      (ms) => mock.timers.tick(ms),
    );
  } finally {
    mock.timers.reset();
    Object.assign(fs, { fdatasync: sync });
    syncBuiltinESMExports();
  }
}

test.serial("a sync that hangs causes one warning and a stall, before it returns", (t) =>
  folder((root) =>
    withHangingSyncs(async (endSync, pass) => {
      const warnings: string[] = [];
      const listen = ({ name, message }: Error) =>
        name === "CoterieSlowDiskWarning" && warnings.push(message);
      process.on("warning", listen);
      t.teardown(() => process.off("warning", listen));
      const stalls: string[] = [];
      const onStall = () => {
        stalls.push("begins");
        return () => void stalls.push("ends");
      };
      await using file = await fileDisk(root, { onStall }).open("a", { create: true });
      for (const [ms, expected] of [
        [1_000, []],
        [2_000, []],
        [9_000, ["begins"]],
      ] as const) {
        const synced = file.sync();
        await setImmediate();
        pass(ms);
        await setImmediate();
        t.deepEqual(stalls, [...expected]);
        t.is(warnings.length, ms > 1_000 ? 1 : 0);
        endSync();
        await synced;
        pass(250);
      }
      t.deepEqual(stalls, ["begins", "ends"]);
      t.true(warnings[0]!.includes(`sync of a on the disk under ${root}`), warnings[0]);
    }),
  ),
);

test("a file whose call has failed carries out the next calls, in order", (t) =>
  folder(async (root) => {
    await using file = await fileDisk(root).open("a", { create: true });
    const calls = [
      file.write(0, [Uint8Array.of(1, 2, 3)]),
      t.throwsAsync(file.truncate(Number.NaN)),
      t.throwsAsync(file.read(0, -1)),
      file.write(1, [Uint8Array.of(7)]),
    ];
    t.deepEqual(await file.read(0, 9), Uint8Array.of(1, 7, 3));
    await Promise.all(calls);
    await t.throwsAsync(file.truncate(Number.NaN));
    await file.write(3, [Uint8Array.of(9)]);
    t.deepEqual(await file.read(0, 9), Uint8Array.of(1, 7, 3, 9));
    // An idle file carries out short writes before the call returns.
    void file.write(0, [Uint8Array.of(5)]);
    t.deepEqual(file.readNow!(0, 1), Uint8Array.of(5));
  }));

// Windows has no ulimit.
test.serial.skipIf(process.platform === "win32")(
  "calls wait for a free file descriptor, and the process warns once",
  (t) =>
    folder(async (root) => {
      const program = join(import.meta.dirname, "../programs/starved-disk.ts");
      const node = [process.execPath, "--conditions=@coterie/source", program, root];
      const run = spawnSync("sh", ["-c", 'ulimit -n 200 && exec "$@"', "sh", ...node], { encoding: "utf8" });
      t.is(run.stdout, "stored\n", run.stderr);
      t.is(run.stderr.match(/no free file descriptor/g)?.length, 1);
    }),
);

/** Runs `use` as if on another system, whose calls are `replaced`. */
async function on(
  platform: string,
  replaced: Partial<typeof fs.promises>,
  use: () => Promise<unknown>,
): Promise<void> {
  const [real, { call }] = [process.platform, FileSystem.prototype];
  Object.defineProperty(process, "platform", { value: platform });
  FileSystem.prototype.call = function (name, ...args) {
    return replaced[name]?.(...args) ?? call.call(this, name, ...args);
  };
  try {
    await use();
  } finally {
    Object.defineProperty(process, "platform", { value: real });
    FileSystem.prototype.call = call;
  }
}

test.serial("on Windows a file is replaced and removed once other programs have closed it", (t) =>
  folder(async (root) => {
    let refusals = 0;
    const whileOpen =
      <Args extends unknown[]>(real: (...args: Args) => Promise<void>) =>
      (...args: Args) =>
        refusals-- > 0 ? Promise.reject(Object.assign(new Error("EPERM"), { code: "EPERM" })) : real(...args);
    const replaced = { rename: whileOpen(fs.promises.rename), unlink: whileOpen(fs.promises.unlink) };
    const disk = fileDisk(root);
    await writeFile(join(root, "draft"), "");
    await on("linux", replaced, async () => {
      refusals = 1;
      await t.throwsAsync(disk.rename("draft", "file"), { code: "DISK_FAILED" });
    });
    await on("win32", replaced, async () => {
      refusals = 3;
      await disk.rename("draft", "file");
      t.deepEqual(await readdir(root), ["file"]);
      refusals = 3;
      await disk.remove("file");
      t.deepEqual(await readdir(root), []);
    });
  }),
);

test.serial("where the file system ignores case, two names never share a file", (t) =>
  folder(async (root) => {
    const realpath = async (path: string) => path.replace("Orders", "orders");
    await on("darwin", { realpath: realpath as never }, async () => {
      const disk = fileDisk(join(root, "Data"));
      await disk.createFolder("raft/orders");
      await (await disk.open("raft/orders/Log", { create: true })).close();
      const collides = { code: "DISK_FAILED", message: /ignores case, and raft\/orders/ };
      await t.throwsAsync(disk.createFolder("raft/Orders"), collides);
      await t.throwsAsync(disk.open("raft/Orders/Log"), collides);
    });
  }),
);

const systemError = (code: string, syscall?: string) => Object.assign(new Error(code), { code, syscall });

test.serial("errors of the system reach the caller as a full disk, as damage, or as a failure", (t) =>
  folder(async (root) => {
    await using file = await fileDisk(root).open("a", { create: true });
    for (const [code, expected] of [
      ["ENOSPC", "DISK_FULL"],
      ["EDQUOT", "DISK_FULL"],
      ["EIO", "DISK_FAILED"],
    ]) {
      const failSync = (_fd, done) => done(systemError(code, "fdatasync"));
      const error = await withFs("fdatasync", failSync, () => t.throwsAsync(file.sync(), { code: expected }));
      t.false(isDamage(error));
    }
    const failRead = () => {
      throw systemError("EIO", "read");
    };
    t.true(isDamage(await withFs("readSync", failRead, async () => t.throws(() => file.readNow!(0, 1)))));
    await file.sync();
  }),
);

test.serial(
  "a parent folder that may not be synced is skipped, but a failed sync is an error, and is repeated",
  (t) =>
    folder(async (root) => {
      const [disk, { ino }] = [fileDisk(root), fs.statSync(dirname(root))];
      const create = (code: string) =>
        withSync(
          async (found) => (found.ino === ino ? Promise.reject(systemError(code, "fsync")) : undefined),
          () => disk.createFolder("journal"),
        );
      for (const _ of [1, 2]) await t.throwsAsync(create("EIO"), { code: "DISK_FAILED" });
      await create("EACCES");
    }),
);

test.serial.runIf(process.platform === "linux")(
  "a lock that this process has dropped is taken again after an error, and is reported as lost if another process has it",
  (t) =>
    folder(async (root) => {
      mock.timers.enable({ apis: ["setInterval"] });
      t.teardown(() => mock.reset());
      const lost = [];
      await using _ = await lockFolder(root, ({ code }) => lost.push(code));
      const { prototype } = process.getBuiltinModule("node:sqlite").DatabaseSync;
      const { exec } = prototype;
      const codes = [10, 0, 5];
      mock.method(prototype, "exec", function (sql) {
        const errcode = sql.startsWith("BEGIN") && codes.shift();
        if (errcode) throw Object.assign(new Error(), { errcode });
        return exec.call(this, sql);
      });
      const seen = [];
      for (const isDropped of [true, false, false, true, false]) {
        // Closing any descriptor of the file releases the lock.
        if (isDropped) fs.readFileSync(join(root, "host/lock"));
        mock.timers.tick(1_000);
        seen.push(`${codes.length} ${lost.length}`);
      }
      t.deepEqual(seen, ["2 0", "1 0", "1 0", "0 1", "0 1"]);
    }),
);

test.serial(
  "where files cannot be locked, a folder opens only at the caller's risk, and no trial file stays",
  (t) =>
    folder(async (root) => {
      t.teardown(() => mock.reset());
      const { prototype } = process.getBuiltinModule("node:sqlite").DatabaseSync;
      for (const errcode of [5, 10]) {
        mock.method(prototype, "exec", () => {
          throw Object.assign(new Error(), { errcode });
        });
        await t.throwsAsync(lockFolder(root), {
          name: "FolderLockError",
          message: /RISK_UNLOCKED_FOLDER=true/,
        });
        await (await lockFolder(root, undefined, { riskUnlockedFolder: true }))[Symbol.asyncDispose]();
        process.env.COTERIE_RISK_UNLOCKED_FOLDER = "perhaps";
        await t.throwsAsync(lockFolder(root), { code: "INVALID_OPTION" });
        process.env.COTERIE_RISK_UNLOCKED_FOLDER = "true";
        await (await lockFolder(root))[Symbol.asyncDispose]();
        delete process.env.COTERIE_RISK_UNLOCKED_FOLDER;
        t.deepEqual(await readdir(join(root, "host")), ["lock"]);
        mock.reset();
      }
    }),
);

test.serial("a lock needs no room on the disk", (t) =>
  folder(async (root) => {
    await using _ = await lockFolder(root);
    t.deepEqual(await readdir(join(root, "host")), ["lock"]);
    t.is(fs.statSync(join(root, "host/lock")).size, 0);
  }),
);

test.serial("other programs' files are no damage to a journal", (t) =>
  folder(async (root) => {
    const disk = fileDisk(root);
    const reopen = async () =>
      (await openJournal(disk, { folder: "log", replay() {} }))[Symbol.asyncDispose]();
    await reopen();
    const own = await disk.list("log");
    const segment = own.find((name) => name.endsWith(".journal"));
    for (const name of [`._${segment}`, ".DS_Store", "Thumbs.db"])
      await writeFile(join(root, "log", name), "x");
    t.deepEqual(await disk.list("log"), own);
    await writeFile(join(root, "log", `Copy of ${segment}`), "x");
    await t.notThrowsAsync(reopen);
  }),
);

test.serial("a second close waits until the file is closed", (t) =>
  folder(async (root) => {
    const file = await fileDisk(root).open("file", { create: true });
    let isSynced = false;
    void file.write(0, [Uint8Array.of(1)]);
    void file.sync().then(() => (isSynced = true));
    void file.close();
    await file.close();
    t.true(isSynced);
  }),
);

test.serial("reads that wait together share a call, and keep their order with writes", (t) =>
  folder(async (root) => {
    await using file = await fileDisk(root).open("file", { create: true });
    await file.write(0, [Uint8Array.of(0, 1, 2, 3, 4)]);
    const single = mock.method(FileSystem.prototype, "read");
    const read = async (position: number) => [...(await file.read(position, 2, new Uint8Array(2)))].join("");
    const before = [0, 3, 1, 4].map(read);
    const writing = file.write(1, [Uint8Array.of(9)]);
    const found = await Promise.all([...before, ...[0, 1].map(read)]).finally(() => single.mock.restore());
    await writing;
    t.deepEqual(found, ["01", "34", "12", "4", "09", "92"]);
    t.is(single.mock.callCount(), 2, "only the first read and the short one");
  }),
);
