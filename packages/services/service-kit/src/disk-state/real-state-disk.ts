import { close, closeSync, constants, openSync, readSync, renameSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { StateDatabase, StateDisk, StateReader, StateWriter } from "@coterie/ports";
import { fileDisk } from "@coterie/storage";
import { FileSystem, fileMode, folderMode, isFolder, withDescriptor } from "@coterie/storage/internal";
import { checkpointInThread } from "./checkpoints.ts";

const systemOf = (file: string): FileSystem => new FileSystem(dirname(file));

/** The machine's file system and `node:sqlite`. Services use it on each host that has no `stateDisk`. */
export const realStateDisk: StateDisk = {
  connect,
  checkpoint: (path) => checkpointInThread(...locationsOf(path)),
  stat(path) {
    const found = statSync(path, { bigint: true, throwIfNoEntry: false });
    return found && { identity: found.ino, size: Number(found.size) };
  },
  openReader,
  openWriter,
  createFolder,
  rename: (from, to) => systemOf(to).call("rename", from, to),
  renameNow,
  remove: (path) => systemOf(path).call("unlink", path).catch(ifMissing(undefined)),
  // Windows syncs only files that are open for writing.
  syncFile: (path) => sync(path, "r+"),
  // Windows syncs folders only on some file systems, so a failure is ignored there.
  syncFolder: (path) => (process.platform === "win32" ? sync(path, "r+").catch(() => {}) : sync(path, "r")),
  availableBytes,
  usage: async (folder) => ({
    files: new Map(await sizesBelow(new FileSystem(folder), folder)),
    ...(await volumeOf(resolve(folder))),
  }),
  // biome-ignore lint/plugin: This is the real implementation of the port.
  workTime: () => performance.now(),
  // biome-ignore lint/plugin: This is the real implementation of the port.
  pause: () => setImmediate(),
};

/**
 * By default, SQLite maps the index of its write-ahead log into memory from a `-shm` file. If that file is truncated, the operating
 * system kills the process. With `unix-excl`, the index is on the heap, and other processes cannot open the database.
 */
function connect(path: string): StateDatabase | undefined {
  const Database = process.getBuiltinModule("node:sqlite")?.DatabaseSync;
  if (!Database) return undefined;
  try {
    // SQLite would let all users read a new file. Its write-ahead log gets the file's mode.
    if (path !== ":memory:") closeSync(openSync(path, "wx", fileMode()));
  } catch {
    // The file exists, or SQLite reports what is wrong.
  }
  try {
    return new Database(locationsOf(path)[0]);
  } catch {
    // Windows has no such VFS.
    return new Database(path);
  }
}

/** The names under which a file is opened, the preferred one first. All connections of a process must use the same name. */
function locationsOf(path: string): readonly [uri: string, path: string] {
  return [`${pathToFileURL(path).href}?vfs=unix-excl`, path];
}

function openReader(path: string): StateReader {
  const fd = openSync(path, "r");
  return {
    read: (position, into) => systemOf(path).read(fd, position, into),
    readNow: (position, into) => readSync(fd, into, 0, into.length, position),
    close: () => closeSync(fd),
  };
}

/** The system frees a replaced file's blocks when its last descriptor closes, which takes long. Windows cannot replace an open file. */
function renameNow(from: string, to: string): void {
  if (process.platform === "win32") return renameSync(from, to);
  const replaced = openSync(to, "r");
  try {
    renameSync(from, to);
  } catch (error) {
    closeSync(replaced);
    throw error;
  }
  close(replaced, () => {});
}

async function createFolder(path: string): Promise<void> {
  await new FileSystem(path).call("mkdir", path, { recursive: true, mode: folderMode() });
  // This syncs the path to the folder. If the folder has files, an earlier call has done so.
  if ((await fileDisk(path).list("")).length === 0) await fileDisk(path).createFolder("");
}

async function openWriter(path: string): Promise<StateWriter> {
  const system = systemOf(path);
  let fd = await withDescriptor(() => system.open(path, constants.O_WRONLY | constants.O_CREAT));
  let length = 0;
  let calls: Promise<unknown> | undefined;
  const track = (call: Promise<void>): Promise<void> => {
    calls = Promise.allSettled([calls, call]).then(() => {});
    return call;
  };
  return {
    write(bytes) {
      length += bytes.length;
      return track(system.write(fd, length - bytes.length, [bytes]));
    },
    sync: () => track(system.call("fsync", fd)),
    async close() {
      // The system reuses the number, so no call may have it afterwards.
      const closing = fd;
      fd = -1;
      await calls;
      if (closing >= 0) await system.close(closing);
    },
  };
}

async function sync(path: string, flags: string): Promise<void> {
  const system = systemOf(path);
  const fd = await withDescriptor(() => system.open(path, flags));
  await system.call("fsync", fd).finally(() => system.close(fd));
}

async function availableBytes(folder: string): Promise<number> {
  const system = new FileSystem(folder);
  let bytes = 0;
  for (const name of await system.call("readdir", folder).catch(ifMissing([])))
    if (name.includes(".sqlite"))
      bytes += (await system.call("stat", join(folder, name)).catch(ifMissing(noFile))).size;
  return bytes + (await volumeOf(resolve(folder))).freeBytes;
}

const noFile = { mode: 0, size: 0 };

/** Files may vanish during the search. A folder such as `lost+found` cannot be read, and is not ours. */
async function sizesBelow(
  system: FileSystem,
  folder: string,
  prefix = "",
): Promise<[path: string, bytes: number][]> {
  const sizes: [string, number][][] = [];
  // One call at a time, so that no sync waits behind many.
  for (const name of await system.call("readdir", folder).catch(prefix ? () => [] : ifMissing([]))) {
    const path = join(folder, name);
    const found = await system.call("lstat", path).catch(ifMissing(noFile));
    const isLink = (found.mode & constants.S_IFMT) === constants.S_IFLNK;
    const { size } = isLink ? await system.call("stat", path).catch(ifMissing(noFile)) : found;
    sizes.push(
      isFolder(found) ? await sizesBelow(system, path, `${prefix}${name}/`) : [[prefix + name, size]],
    );
  }
  return sizes.flat();
}

/** A service creates its folder only when it is first used. */
async function volumeOf(folder: string): Promise<{ freeBytes: number; totalBytes?: number }> {
  const found = await new FileSystem(folder).call("statfs", folder).catch(ifMissing(undefined));
  if (!found) return dirname(folder) === folder ? { freeBytes: 0 } : volumeOf(dirname(folder));
  // `bsize` is the best size for a transfer, which may be many blocks. Node.js 26.0 reports nothing else.
  const blockBytes = found.frsize || found.bsize;
  return { freeBytes: found.bavail * blockBytes, totalBytes: found.blocks * blockBytes };
}

function ifMissing<Value>(value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code === "ENOENT") return value;
    throw error;
  };
}
