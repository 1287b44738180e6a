import type { Disk } from "@coterie/ports";

/** Presents a folder of a disk as a separate disk. */
export function folderDisk(disk: Disk, folder: string): Disk {
  const within = (path: string): string => (path === "" ? folder : `${folder}/${path}`);
  return {
    open: (path, options) => disk.open(within(path), options),
    list: (path) => disk.list(within(path)),
    createFolder: (path) => disk.createFolder(within(path)),
    rename: (from, to) => disk.rename(within(from), within(to)),
    remove: (path) => disk.remove(within(path)),
    syncFolder: (path) => disk.syncFolder(within(path)),
  };
}
