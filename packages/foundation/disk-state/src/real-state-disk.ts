import { close, closeSync, constants, fsync, openSync, read, readSync, renameSync, statSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rename, rm, stat, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import type { StateDatabase, StateDisk, StateReader, StateWriter } from "@coterie/host";
import { fileDisk } from "@coterie/storage";
import { checkpointInThread } from "./checkpoint-thread.ts";
import { lacksDescriptor } from "./sqlite-errors.ts";

/** The machine's file system and `node:sqlite`. Services use it on each host that has no `stateDisk`. */
export const realStateDisk: StateDisk = {
  connect,
  checkpoint: (path) => checkpointInThread(locationsOf(path)),
  stat(path) {
    const found = statSync(path, { bigint: true, throwIfNoEntry: false });
    return found && { identity: found.ino, size: Number(found.size) };
  },
  openReader,
  openWriter,
  createFolder,
  rename: (from, to) => rename(from, to),
  renameNow,
  remove: (path) => rm(path, { force: true }),
  // Windows syncs only files that are open for writing.
  syncFile: (path) => sync(path, "r+"),
  // Windows syncs folders only on some file systems, so a failure is ignored there.
  syncFolder: (path) => (process.platform === "win32" ? sync(path, "r+").catch(() => {}) : sync(path, "r")),
  availableBytes,
  usage: async (folder) => ({
    files: new Map(await sizesBelow(folder)),
    freeBytes: await freeBytes(resolve(folder)),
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
    read: async (position, into) => (await promisify(read)(fd, into, 0, into.length, position)).bytesRead,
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
  await mkdir(path, { recursive: true });
  // This syncs the path to the folder. If the folder has files, an earlier call has done so.
  if ((await fileDisk(path).list("")).length === 0) await fileDisk(path).createFolder("");
}

/** A burst of connections may take all file descriptors for a moment. */
async function openPatiently(path: string, flags: string | number): Promise<FileHandle> {
  for (;;)
    try {
      return await open(path, flags);
    } catch (error) {
      if (!lacksDescriptor(error)) throw error;
      // This call warns, and waits up to a minute for a descriptor.
      await fileDisk(dirname(path)).list("");
    }
}

async function openWriter(path: string): Promise<StateWriter> {
  const file = await openPatiently(path, constants.O_WRONLY | constants.O_CREAT);
  return {
    async write(bytes) {
      for (let at = 0; at < bytes.length; ) at += (await file.write(bytes, at)).bytesWritten;
    },
    sync: () => promisify(fsync)(file.fd),
    close: () => file.close(),
  };
}

async function sync(path: string, flags: string): Promise<void> {
  const file = await openPatiently(path, flags);
  try {
    // Under Yarn's Plug'n'Play, file handles have no working `sync`.
    await promisify(fsync)(file.fd);
  } finally {
    await file.close();
  }
}

async function availableBytes(folder: string): Promise<number> {
  const files = (await readdir(folder).catch(ifMissing([]))).filter((name) => name.includes(".sqlite"));
  const stats = await Promise.all(
    files.map((name) => stat(join(folder, name)).catch(ifMissing({ size: 0 }))),
  );
  return stats.reduce((sum, { size }) => sum + size, await freeBytes(resolve(folder)));
}

/** Files may vanish during the search. A folder such as `lost+found` cannot be read, and is not ours. */
async function sizesBelow(folder: string, prefix = ""): Promise<[path: string, bytes: number][]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(prefix ? () => [] : ifMissing([]));
  const sizes = entries.map(async (entry): ReturnType<typeof sizesBelow> => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return sizesBelow(path, `${prefix}${entry.name}/`);
    return [[prefix + entry.name, (await stat(path).catch(ifMissing({ size: 0 }))).size]];
  });
  return (await Promise.all(sizes)).flat();
}

/** A service creates its folder only when it is first used. */
async function freeBytes(folder: string): Promise<number> {
  const found = await statfs(folder).catch(ifMissing(undefined));
  if (found) return found.bavail * found.bsize;
  return dirname(folder) === folder ? 0 : freeBytes(dirname(folder));
}

function ifMissing<Value>(value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code === "ENOENT") return value;
    throw error;
  };
}
