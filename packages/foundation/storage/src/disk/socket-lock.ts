import { createHash } from "node:crypto";
import { closeSync, openSync, readFileSync, readlinkSync } from "node:fs";
import { createServer } from "node:net";
import { join, relative } from "node:path";
import { FolderInUseError, FolderLockError } from "../errors.ts";
import { FileSystem } from "./threads/file-system.ts";

/**
 * Locks a folder with abstract sockets, which all processes of one network namespace share. Containers in it can have different
 * folders at one path. So a process binds one name for each fact that would show the same folder: its inode, its place in the
 * file system, and the mount namespace. The last two also hold if the folder is replaced under a running process.
 * The names must never change, because they keep out the processes of other releases too.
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
    const mount = mounts.find((line) => line.startsWith(`${id} `))!;
    return [placeOf(folder, mount), readlinkSync("/proc/self/ns/mnt")];
  } catch {
    return ["", ""];
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** The device and the path in it, from the folder's line in `mountinfo`. That file has octal escapes, such as `\040` for a space. */
export function placeOf(folder: string, mount: string): string {
  const [, , device, root, mountPoint] = mount
    .split(" ")
    .map((field) =>
      field.replaceAll(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
    );
  return `${device} ${join(root!, relative(mountPoint!, folder))}`;
}

async function bind(path: string): Promise<AsyncDisposable> {
  const server = createServer((socket) => socket.destroy());
  server.unref();
  await new Promise<void>((resolve, reject) => {
    // Never removed, because accepting a connection fails without a free file descriptor. This failure is harmless.
    server.on("error", reject);
    // Exclusive, because the workers of `node:cluster` would otherwise share the socket.
    server.listen({ path, exclusive: true }, resolve);
  });
  return { [Symbol.asyncDispose]: () => new Promise((resolve) => server.close(() => resolve())) };
}

const isTaken = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === "EADDRINUSE";
