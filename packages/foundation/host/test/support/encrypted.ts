import { createCipheriv } from "node:crypto";
import type { Disk, DiskFile } from "@coterie/storage";

/**
 * A disk that encrypts its files. It only shows how to build one disk on another: a key stream that depends only on the
 * position does not protect data that changes.
 */
export function encrypted(files: Disk, key: Uint8Array): Disk {
  const crypt = (bytes: Uint8Array, position: number): Uint8Array => {
    const counter = Buffer.alloc(16);
    counter.writeUInt32BE(Math.floor(position / 16), 12);
    const cipher = createCipheriv("aes-256-ctr", key, counter);
    cipher.update(new Uint8Array(position % 16));
    return cipher.update(bytes);
  };
  const open = async (path: string, options?: { readonly create?: boolean }): Promise<DiskFile> => {
    const file = await files.open(path, options);
    return {
      path,
      size: () => file.size(),
      read: async (position, length) => crypt(await file.read(position, length), position),
      write: (position, chunks) => file.write(position, [crypt(Buffer.concat(chunks), position)]),
      truncate: (length) => file.truncate(length),
      sync: () => file.sync(),
      close: () => file.close(),
      [Symbol.asyncDispose]: () => file.close(),
    };
  };
  return {
    open,
    list: (folder) => files.list(folder),
    createFolder: (folder) => files.createFolder(folder),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    syncFolder: (folder) => files.syncFolder(folder),
  };
}
