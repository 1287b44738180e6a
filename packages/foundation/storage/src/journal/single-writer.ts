import type { Disk } from "@coterie/ports";

/** An open journal, which is the only writer of its folder until the folder is opened again. */
export interface FolderWriter {
  /** Writes nothing more. Resolves once no write is in progress. */
  retire(): Promise<void>;
}

const writers: WeakMap<Disk, Map<string, Promise<FolderWriter>>> = new WeakMap();

/**
 * Opens a folder for a new writer, after the current writer (if any) has retired. Two writers would overwrite each other's
 * records, and both would report success. `open` gets a function to call when the new writer has closed.
 */
export function openAsOnlyWriter<Writer extends FolderWriter>(
  disk: Disk,
  folder: string,
  open: (closed: () => void) => Promise<Writer>,
): Promise<Writer> {
  const folders = writers.get(disk) ?? new Map<string, Promise<FolderWriter>>();
  writers.set(disk, folders);
  const before = folders.get(folder);
  const closed = (): void => {
    if (folders.get(folder) === opened) folders.delete(folder);
  };
  const opened = (async () => {
    const writer = await before?.catch(() => undefined);
    await writer?.retire();
    return open(closed);
  })();
  folders.set(folder, opened);
  opened.catch(closed);
  return opened;
}
