import { constants, fsync } from "node:fs";
import { mkdir, open, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { lacksDescriptor, withDescriptor } from "./descriptors.ts";

/** Makes the names in a folder durable. On Windows that works only on some file systems, and failures are ignored. */
export async function syncNames(path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  try {
    const flags = isWindows ? constants.O_RDWR : constants.O_RDONLY | constants.O_DIRECTORY;
    const handle = await withDescriptor(() => open(path, flags));
    // Under Yarn's Plug'n'Play, file handles are not disposable and have no working `sync`.
    await promisify(fsync)(handle.fd).finally(() => handle.close());
  } catch (error) {
    if (!isWindows) throw error;
  }
}

/** Creates a folder and its parents, unless they exist. `made` is called for each folder that was created. */
export async function makeFolder(path: string, made: (path: string) => void): Promise<void> {
  try {
    // Not recursive, because Node would then report a read-only file system as a missing folder.
    await mkdir(path);
    made(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT" && dirname(path) !== path) {
      await makeFolder(dirname(path), made);
      made(path);
      await mkdir(path).catch(ifNoFolder(path));
    } else await ifNoFolder(path)(error);
  }
}

/** Ignores the error if the folder exists: another process may have created it, and not all systems report `EEXIST`. */
function ifNoFolder(path: string): (error: unknown) => Promise<void> {
  return async (error) => {
    const found = await stat(path).catch(() => undefined);
    if (!found?.isDirectory()) throw error;
  };
}

/**
 * Makes the names of a folder and all its parents durable, in case the process that created them died before syncing them.
 * Parents that this process cannot sync were created by others or by the system, and are skipped.
 */
export async function syncPathTo(path: string): Promise<void> {
  for (let at = path; dirname(at) !== at; at = dirname(at)) {
    try {
      await syncNames(dirname(at));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EIO" || lacksDescriptor(error)) throw error;
    }
  }
}
