import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import { fillPool } from "@coterie/test-support/full-pool";
import test from "ava";
import { fileDisk, lockFolder, openJournal } from "../../src/index.ts";
import { FileSystem } from "../../src/internal.ts";

const onUnix = test.serial.skipIf(process.platform === "win32");

/** Runs `program` in a new process, with a `disk` in `root`, and returns what it prints. */
function run(root, program, flags = []) {
  const text = `import { fileDisk } from ${JSON.stringify(import.meta.resolve("../../src/index.ts"))};
    const disk = fileDisk(${JSON.stringify(root)}); ${program}`;
  const args = [...flags, "--no-warnings", "--conditions=@coterie/source", "--input-type=module", "-e", text];
  return execFileSync(process.execPath, args, { encoding: "utf8", timeout: 25_000 });
}

onUnix("a journal opens, rolls, trims and replays while Node's pool is full", async (t) => {
  const root = temporaryFolder(t);
  await using _pool = fillPool(root);
  await using _lock = await lockFolder(root);
  let replayed = 0;
  const open = () => openJournal(fileDisk(root), { folder: "log", replay: () => void replayed++ });
  {
    await using journal = await open();
    await journal.append([Uint8Array.of(1)]);
    await journal.trim(await journal.roll());
    await journal.append([new Uint8Array(300_000).fill(7)]);
  }
  await using _again = await open();
  t.is(replayed, 1);
});

onUnix("a tracer's wrapper does not send syncs back to the pool", async (t) => {
  const [root, { fdatasync }] = [temporaryFolder(t), fs];
  fs.fdatasync = Object.assign((...given) => fdatasync(...given), { __wrapped: true });
  t.teardown(() => Object.assign(fs, { fdatasync }));
  await using _pool = fillPool(root);
  await using file = await fileDisk(root).open("a", { create: true });
  await t.notThrowsAsync(file.sync());
});

onUnix("a sync waits neither for slow calls of its folder, nor for a folder that hangs [slow]", async (t) => {
  const root = temporaryFolder(t);
  const pipe = join(root, "pipe");
  execFileSync("mkfifo", [pipe]);
  await using file = await fileDisk(root).open("a", { create: true });
  const hanging = [root, root, ...Array(50).fill("other")].map(async (folder) => {
    const system = new FileSystem(folder);
    await system.close(await system.open(pipe, "r"));
  });
  await t.notThrowsAsync(file.sync());
  const writer = fs.openSync(pipe, "r+");
  await Promise.all(hanging);
  fs.closeSync(writer);
});

test.serial("each sync gets its own outcome, and errors keep their fields", async (t) => {
  const path = join(temporaryFolder(t), "a");
  const system = new FileSystem("");
  t.like(await t.throwsAsync(system.open(path, "r")), { code: "ENOENT", syscall: "open", path });
  const fd = await system.open(path, "w");
  const fds = Array.from({ length: 300 }, (_, i) => (i % 3 === 0 ? 2 ** 30 : fd));
  t.deepEqual(
    await Promise.all(fds.map((one) => system.call("fdatasync", one).catch(({ code }) => code))),
    fds.map((one) => (one === fd ? undefined : "EBADF")),
  );
  await system.close(fd);
});

test.serial("a thread that ends fails its call, and files stay open", async (t) => {
  await using file = await fileDisk(temporaryFolder(t)).open("a", { create: true });
  await t.throwsAsync(new FileSystem("").script("() => process.exit()"), { message: /has ended/ });
  const bytes = Buffer.alloc(2 ** 21 + 5, "seventy");
  await file.write(3, [bytes]);
  t.true(bytes.equals(await file.read(3, 2 ** 22)));
});

test.serial("a closed file does not read the file that has got its descriptor", async (t) => {
  const disk = fileDisk(temporaryFolder(t));
  const closed = await disk.open("a", { create: true });
  await closed.close();
  await using _next = await disk.open("b", { create: true });
  t.throws(() => closed.readNow(0, 1), { code: "DISK_FAILED" });
});

test.serial("a process ends by itself after its last call, also if no thread can start [slow]", (t) => {
  const program = `disk.open("a", { create: true }).then((file) => file.sync()).then(() => console.log("synced"))`;
  const refusal = `process.getBuiltinModule("node:worker_threads").Worker = null;
    process.getBuiltinModule("node:module").syncBuiltinESMExports();`;
  for (const first of ["", refusal]) t.is(run(temporaryFolder(t), first + program), "synced\n");
});

test.serial("a disk obeys the permission model [slow]", (t) => {
  const program = `disk.open("a", { create: true }).catch(({ cause }) => console.log(cause.code))`;
  const flags = ["--permission", "--allow-fs-read=*", "--allow-worker"];
  t.is(run(temporaryFolder(t), program, flags), "ERR_ACCESS_DENIED\n");
});

test.serial.runIf(process.platform === "linux")(
  "new data is closed to users outside its group [slow]",
  (t) => {
    for (const [umask, expected] of [
      [0o022, "755 750 750 640"],
      [0o002, "775 770 770 660"],
      [0o000, "777 777 777 664"],
    ]) {
      const parent = join(temporaryFolder(t), "parent");
      const program = `process.umask(${umask}); await disk.createFolder("a"); await disk.open("a/b", { create: true })`;
      run(join(parent, "data"), program);
      const modeOf = (path) => (fs.statSync(join(parent, path)).mode & 0o777).toString(8);
      t.is(["", "data", "data/a", "data/a/b"].map(modeOf).join(" "), expected);
    }
  },
);

test.serial("the start of the first thread does not count as a slow disk [slow]", (t) => {
  const program = `
    const { mock } = await import("node:test");
    mock.timers.enable({ apis: ["setInterval"] });
    process.on("warning", ({ name }) => name === "CoterieSlowDiskWarning" && console.log(name));
    const created = disk.createFolder("a");
    for (let turn = 0; turn < 100; turn++) await null;
    for (let tick = 0; tick < 8; tick++) mock.timers.tick(250);
    await created;`;
  t.is(run(temporaryFolder(t), program), "");
});

test.serial("a call that waits for a busy event loop does not count as a slow disk [slow]", (t) => {
  const folder = temporaryFolder(t);
  const program = `
    const { mock } = await import("node:test");
    mock.timers.enable({ apis: ["setInterval"] });
    process.on("warning", ({ name }) => name === "CoterieSlowDiskWarning" && console.log(name));
    await disk.createFolder("a");
    const listed = Promise.all(Array.from({ length: 20 }, () => disk.list("a")));
    for (let turn = 0; turn < 100; turn++) await null;
    const { waitsForThread } = await import("${new URL("../../src/disk/threads/scheduler.ts", import.meta.url)}");
    while (!waitsForThread(${JSON.stringify(folder)}));
    for (let tick = 0; tick < 8; tick++) mock.timers.tick(250);
    await listed;`;
  t.is(run(folder, program), "");
});
