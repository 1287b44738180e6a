import type { Disk, DiskFile } from "@coterie/ports";
import { isFileNotFound } from "@coterie/storage/errors";
import { emptyFolder } from "../journal/empty-folder.ts";
import { groupsFolder, type Protocol } from "../protocol.ts";

/**
 * Deletes the journal and the snapshots of all groups of a protocol, which must not be open. The node has then forgotten its
 * votes, as with an empty disk. If the deletion is interrupted, call it again before the groups are opened.
 */
export async function discardGroups(disk: Disk, protocol: Pick<Protocol, "name">): Promise<void> {
  const root = groupsFolder(protocol);
  const groups = await disk.list(`${root}/${protocol.name}`);
  for (const group of groups)
    await emptyFolder(disk, `${root}/${protocol.name}/${group}`, "snapshots").catch((error: unknown) => {
      // The name belongs to another program's file.
      if (!isFileNotFound(error)) throw error;
    });
  await emptyFolder(disk, root, "journal");
}

/**
 * The host's disk as groups see it: a single folder. A subfolder is only created with its first file. Creating a folder takes
 * several syncs, and a group that has only written to the shared journal needs no subfolder.
 */
export class GroupDisk implements Disk {
  readonly #disk: Disk;
  readonly #root: string;
  /** Folders that were requested but are not created yet. */
  readonly #wanted: Set<string> = new Set();

  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    this.#root = root;
  }

  #inside(path: string): string {
    return `${this.#root}/${path}`;
  }

  async open(path: string, options?: { readonly create?: boolean }): Promise<DiskFile> {
    const folder = path.slice(0, path.lastIndexOf("/"));
    if (options?.create && this.#wanted.has(folder)) {
      await this.#disk.createFolder(this.#inside(folder));
      this.#wanted.delete(folder);
    }
    return this.#disk.open(this.#inside(path), options);
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#disk.list(this.#inside(folder));
  }

  async createFolder(folder: string): Promise<void> {
    const names = await this.list(folder);
    if (names.length === 0) this.#wanted.add(folder);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#disk.rename(this.#inside(from), this.#inside(to));
  }

  remove(path: string): Promise<void> {
    return this.#disk.remove(this.#inside(path));
  }

  async syncFolder(folder: string): Promise<void> {
    if (!this.#wanted.has(folder)) await this.#disk.syncFolder(this.#inside(folder));
  }
}
