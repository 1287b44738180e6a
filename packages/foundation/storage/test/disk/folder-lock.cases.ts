import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { cp, mkdir, mkdtemp, readFile, realpath, rename, rm, stat } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { needs, until } from "@coterie/test-support";
import test from "ava";
import { placeOf } from "../../src/disk/socket-lock.ts";
import { lockFolder } from "../../src/index.ts";
import { canMount, container, hasContainers, ownMounts } from "../support/namespaces.ts";

const program = join(import.meta.dirname, "../programs/locker.ts");

async function folder(use: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-lock-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** A process that tries to lock the folder. `wrapper`, such as `unshare -n`, runs it as if in a container. */
function start(directory: string, wrapper: readonly string[] = [], mode = "process") {
  const [command, ...args] = [...wrapper, process.execPath, ...process.execArgv, program, directory, mode];
  const child = spawn(command!, args, { stdio: ["ignore", "pipe", "ignore"] });
  const said = new Promise<string>((resolve) => {
    let text = "";
    child.stdout.on("data", (chunk) => {
      text += chunk;
      if (text.includes(mode === "starved" ? "alive\n" : "\n")) resolve(text.trim());
    });
    child.once("error", () => resolve(""));
    child.once("close", () => resolve(text.trim()));
  });
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  return {
    said,
    async kill() {
      child.kill("SIGKILL");
      await ended;
    },
  };
}

test.beforeEach((t) => t.timeout(180_000));

needs(
  "unshare",
  hasContainers,
  test,
)("a lock holds between containers, and ends when its process is killed [slow]", (t) =>
  folder(async (directory) => {
    const first = start(directory, container);
    t.is(await first.said, "held");
    t.is(await start(directory, container).said, "HOST_FOLDER_IN_USE");
    await t.throwsAsync(lockFolder(directory), { code: "HOST_FOLDER_IN_USE" });
    await first.kill();
    await (await lockFolder(directory))[Symbol.asyncDispose]();
  }),
);

needs(
  "unshare",
  hasContainers && canMount,
  test,
)("the lock holds for every path to the folder", (t) =>
  folder(async (directory) => {
    const [real, other] = [join(directory, "real"), join(directory, "other")];
    await Promise.all([mkdir(real), mkdir(other)]);
    const lock = await lockFolder(real);
    const bind = ["sh", "-c", `mount --bind "${real}" "${other}" && exec "$@"`, "sh"];
    t.is(await start(other, [...container, ...bind]).said, "HOST_FOLDER_IN_USE");
    await lock[Symbol.asyncDispose]();
  }),
);

needs(
  "unshare",
  canMount,
  test,
)("containers in one network have their own volumes at one path, but never the same volume", (t) =>
  folder(async (directory) => {
    const [a, b, path] = ["a", "b", "data"].map((name) => join(directory, name));
    await Promise.all([a, b, path].map((one) => mkdir(one)));
    const mounting = (volume: string, mode?: string) =>
      start(path, [...ownMounts, "sh", "-c", `mount --bind "${volume}" "${path}" && exec "$@"`, "sh"], mode);
    const [first, second] = [mounting(a), mounting(b, "without file lock")];
    t.deepEqual(await Promise.all([first.said, second.said]), ["held", "held"]);
    t.is(await mounting(b).said, "HOST_FOLDER_IN_USE");
    await first.kill();
    await second.kill();
  }),
);

test.skipIf(process.platform !== "linux")(
  "the name of a folder's socket is the one that every release binds",
  (t) =>
    folder(async (directory) => {
      const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
      const { dev, ino } = await stat(directory);
      const name = `\0coterie-${sha256(await realpath(directory))}-${sha256(`0 ${dev}:${ino}`).slice(0, 24)}`;
      const other = createServer().listen(name);
      t.teardown(() => other.close());
      await t.throwsAsync(lockFolder(directory), { code: "HOST_FOLDER_IN_USE" });
    }),
);

test.skipIf(process.platform !== "linux")("a folder that is created again at a locked path is refused", (t) =>
  folder(async (directory) => {
    const path = join(directory, "data");
    await mkdir(path);
    await using _lock = await lockFolder(path);
    await rename(path, `${path}.old`);
    await mkdir(path);
    await t.throwsAsync(lockFolder(path), { code: "HOST_FOLDER_IN_USE" });
    const other = start(path, canMount ? ownMounts : []);
    t.is(await other.said, "HOST_FOLDER_IN_USE");
    await other.kill();
  }),
);

test("workers of node:cluster and worker threads are refused like other processes [slow]", (t) =>
  folder(async (directory) => {
    t.is(await start(directory, [], "cluster").said, "HOST_FOLDER_IN_USE held");
    const lock = await lockFolder(directory);
    const worker = new Worker(program, { argv: [directory, "thread"], stdout: true });
    const [said] = await new Promise<string[]>((resolve) =>
      worker.once("message", (text) => resolve([text])),
    );
    t.is(said, "HOST_FOLDER_IN_USE");
    await worker.terminate();
    await lock[Symbol.asyncDispose]();
  }));

// Linux alone says which locks are held.
test.skipIf(process.platform !== "linux")(
  "a process without free file descriptors survives, and keeps its lock [slow]",
  (t) =>
    folder(async (directory) => {
      const first = start(directory, ["sh", "-c", 'ulimit -n 200 && exec "$@"', "sh"], "starved");
      t.is(await first.said, "held\nalive");
      // In another network namespace the second process does not see the first one's socket: only the lock on the file refuses it.
      const other = start(directory, hasContainers ? container : []);
      t.is(await other.said, "HOST_FOLDER_IN_USE");
      await Promise.all([first.kill(), other.kill()]);
    }),
);

// Linux alone says which locks are held.
test.skipIf(process.platform !== "linux")(
  "copying the folder in the locking process releases the lock only for a moment",
  (t) =>
    folder(async (directory) => {
      const lock = await lockFolder(directory, () => t.fail("no other process was there"));
      const { ino } = await stat(join(directory, "host/lock"));
      const isHeld = async () => (await readFile("/proc/locks", "latin1")).includes(`:${ino} `);
      t.true(await isHeld());
      await cp(directory, `${directory}.copy`, { recursive: true });
      await rm(`${directory}.copy`, { recursive: true });
      // The system has released the lock by now, unless the process has taken it again.
      await until(isHeld);
      t.is(await start(directory).said, "HOST_FOLDER_IN_USE");
      await lock[Symbol.asyncDispose]();
      t.false(await isHeld());
    }),
);

test("a folder's place is the same through each mount, whatever characters the paths have", (t) => {
  const place = `8:1 ${join("/volumes/a b/node")}`;
  t.is(placeOf("/app data/node", "7 1 8:1 /volumes/a\\040b /app\\040data rw"), place);
  t.is(placeOf("/volumes/a b/node", "1 0 8:1 / / rw"), place);
});
