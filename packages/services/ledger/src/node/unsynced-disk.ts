import type { Disk } from "@coterie/ports";

/** A disk without syncs: the operating system decides when data reaches the hardware. */
export function unsyncedDisk(disk: Disk): Disk {
  return {
    async open(path, options) {
      const file = await disk.open(path, options);
      file.sync = async () => {};
      return file;
    },
    list: (folder) => disk.list(folder),
    createFolder: (folder) => disk.createFolder(folder),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncFolder: async () => {},
  };
}
