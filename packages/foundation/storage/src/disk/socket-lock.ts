import { createHash } from "node:crypto";
import { closeSync, openSync, readFileSync, readlinkSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { FolderInUseError, FolderLockError } from "../errors.ts";
import { FileSystem } from "./threads/file-system.ts";

/** The holder of a path binds two names in a row, so another process looks for the second one several times. */
const [attemptsMax, attemptPauseMs] = [10, 20];
/** How often a process tries again to take a path that an earlier release holds. */
const takeOverPauseMs = 1_000;

/**
 * Locks a folder with abstract sockets, which all processes of one network namespace share. Containers in it can have different
 * folders at one path. So a process binds one name for each fact that would show the same folder: its inode, its place in the
 * file system, and the mount namespace. The last two also hold if the folder is replaced under a running process.
 */
export async function lockSocketNames(folder: string, directory: string): Promise<AsyncDisposable> {
  if (process.platform !== "linux") return { [Symbol.asyncDispose]: async () => {} };
  const { dev, ino } = await new FileSystem(directory).call("stat", folder);
  const name = `\0coterie-${createHash("sha256").update(folder).digest("hex")}`;
  const held: AsyncDisposable[] = [];
  const release = async (): Promise<void> => {
    for (const one of held.splice(0).reverse()) await one[Symbol.asyncDispose]();
  };
  try {
    for (const [i, scope] of [`${dev}:${ino}`, ...mountsOf(folder)].entries()) {
      const hash = createHash("sha256").update(`${i} ${scope}`).digest("hex");
      held.push(await bind(`${name}-${hash.slice(0, 24)}`));
    }
    held.push(await sharePath(name));
    return { [Symbol.asyncDispose]: release };
  } catch (cause) {
    await release();
    throw new (isTaken(cause) ? FolderInUseError : FolderLockError)(directory, { cause });
  }
}

/** The folder's place in its file system, and the mount namespace. Without `/proc`, they are the same for all processes. */
function mountsOf(folder: string): readonly string[] {
  let fd: number | undefined;
  try {
    fd = openSync(folder, "r");
    const [, id] = /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, "utf8"))!;
    const mounts = readFileSync("/proc/self/mountinfo", "utf8").split("\n");
    const [, , device, root, mountPoint] = mounts.find((line) => line.startsWith(`${id} `))!.split(" ");
    return [`${device} ${join(root!, relative(mountPoint!, folder))}`, readlinkSync("/proc/self/ns/mnt")];
  } catch {
    return ["", ""];
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/**
 * Earlier releases bind only the name of the path. So one of the processes with that path holds this name, and another takes it
 * over when that one ends. Throws if an earlier release holds it, because its folder is unknown.
 */
async function sharePath(name: string): Promise<AsyncDisposable> {
  let share = await takeOrWatch(name);
  let isReleased = false;
  const follow = async (): Promise<void> => {
    for (await share.ended; !isReleased; await share.ended) {
      const next = await takeOrWatch(name).catch(() => sleep(takeOverPauseMs, undefined, { ref: false }));
      if (isReleased) await next?.[Symbol.asyncDispose]();
      else share = next ?? share;
    }
  };
  void follow();
  return {
    async [Symbol.asyncDispose]() {
      isReleased = true;
      await share[Symbol.asyncDispose]();
    },
  };
}

interface Share extends AsyncDisposable {
  /** Resolves when the process that holds the name has released it. */
  readonly ended: Promise<unknown>;
}

/** Binds the name, or connects to its holder. A second name shows that the holder binds the name of its folder too. */
async function takeOrWatch(name: string): Promise<Share> {
  const second = `${name}-shared`;
  for (let attempt = 1; ; attempt++) {
    let first: AsyncDisposable | undefined;
    try {
      first = await bind(name);
      const both = [await bind(second), first];
      return {
        ended: new Promise(() => {}),
        async [Symbol.asyncDispose]() {
          await Promise.all(both.map((one) => one[Symbol.asyncDispose]()));
        },
      };
    } catch (error) {
      await first?.[Symbol.asyncDispose]();
      const watched = isTaken(error) ? await watch(second) : undefined;
      if (watched) return watched;
      if (!isTaken(error) || attempt === attemptsMax) throw error;
    }
    await sleep(attemptPauseMs);
  }
}

function watch(path: string): Promise<Share | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path });
    const ended = new Promise((end) => socket.once("close", end));
    socket.on("error", () => resolve(undefined));
    socket.once("connect", () => {
      socket.unref().resume();
      resolve({ ended, [Symbol.asyncDispose]: async () => void socket.destroy() });
    });
  });
}

/** The connections stay open, so that their other ends learn of the release. */
async function bind(path: string): Promise<AsyncDisposable> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.unref().resume());
    socket.on("error", () => {}).once("close", () => sockets.delete(socket));
  });
  server.unref();
  await new Promise<void>((resolve, reject) => {
    // Never removed, because accepting a connection fails without a free file descriptor. This failure is harmless.
    server.on("error", reject);
    // Exclusive, because the workers of `node:cluster` would otherwise share the socket.
    server.listen({ path, exclusive: true }, resolve);
  });
  return {
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

const isTaken = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === "EADDRINUSE";
