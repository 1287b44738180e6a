import { constants } from "node:fs";
import { dirname } from "node:path";
import { lacksDescriptor, withDescriptor } from "./descriptors.ts";
import { folderMode } from "./modes.ts";
import { type FileSystem, isFolder } from "./threads/file-system.ts";

/** Makes the names in a folder durable. On Windows that works only on some file systems, and failures are ignored. */
export async function syncNames(system: FileSystem, path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  try {
    const flags = isWindows ? constants.O_RDWR : constants.O_RDONLY | constants.O_DIRECTORY;
    const fd = await withDescriptor(() => system.open(path, flags));
    await system.call("fsync", fd).finally(() => system.close(fd));
  } catch (error) {
    if (!isWindows) throw error;
  }
}

/** Creates a folder and its parents, unless they exist. `made` is called for each folder that was created. */
export async function makeFolder(
  system: FileSystem,
  root: string,
  path: string,
  made: (path: string) => void,
): Promise<void> {
  // The parents of the root may get the folders of other users too.
  const mode = path.length < root.length ? 0o777 : folderMode();
  try {
    // Not recursive, because Node would then report a read-only file system as a missing folder.
    await system.call("mkdir", path, { mode });
    made(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT" && dirname(path) !== path) {
      await makeFolder(system, root, dirname(path), made);
      made(path);
      await system.call("mkdir", path, { mode }).catch(ifNoFolder(system, path));
    } else await ifNoFolder(system, path)(error);
  }
}

/** Ignores the error if the folder exists: another process may have created it, and not all systems report `EEXIST`. */
function ifNoFolder(system: FileSystem, path: string): (error: unknown) => Promise<void> {
  return async (error) => {
    const found = await system.call("stat", path).catch(() => undefined);
    if (!found || !isFolder(found)) throw error;
  };
}

/**
 * Makes the names of a folder and all its parents durable, in case the process that created them died before syncing them.
 * Parents that this process cannot sync were created by others or by the system, and are skipped.
 */
export async function syncPathTo(system: FileSystem, path: string): Promise<void> {
  for (let at = path; dirname(at) !== at; at = dirname(at)) {
    try {
      await syncNames(system, dirname(at));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EIO" || lacksDescriptor(error)) throw error;
    }
  }
}
