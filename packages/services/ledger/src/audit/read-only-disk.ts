import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import type { Disk, DiskFile } from "@coterie/ports";
import { DiskError, FileNotFoundError, fileDisk } from "@coterie/storage";

/** Opens a folder for reading only, so that an audit needs no write permission and can run next to the ledger. */
export function readOnlyDisk(root: string): Disk {
  const refuse = async (): Promise<never> => {
    throw new DiskError(`${root} is opened for reading only.`, { fault: "read-only" });
  };
  return {
    async open(path) {
      return readOnlyFile(path, await open(join(root, path), "r").catch(missing(path)), refuse);
    },
    list: (folder) =>
      fileDisk(root)
        .list(folder)
        .catch((error: unknown) => {
          if (error instanceof FileNotFoundError) return [];
          throw error;
        }),
    createFolder: refuse,
    rename: refuse,
    remove: refuse,
    syncFolder: refuse,
  };
}

function missing(path: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR")
      throw new FileNotFoundError(`${path} does not exist.`, { cause: error });
    throw new DiskError(`${path} cannot be read: ${error.message}`, { cause: error });
  };
}

function readOnlyFile(path: string, file: FileHandle, refuse: () => Promise<never>): DiskFile {
  return {
    path,
    size: async () => (await file.stat()).size,
    async read(position, length) {
      const { buffer, bytesRead } = await file.read(new Uint8Array(length), 0, length, position);
      return buffer.subarray(0, bytesRead);
    },
    write: refuse,
    truncate: refuse,
    sync: refuse,
    close: () => file.close(),
    [Symbol.asyncDispose]: () => file.close(),
  };
}
