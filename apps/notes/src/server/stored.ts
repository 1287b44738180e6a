import { type AtomicFile, type Disk, openAtomicFile } from "@coterie/storage";
import { ApiError } from "../api.ts";

/** The limit of an atomic file. */
const bytesMax = 1024 * 1024;

/** A small map in a file. */
export interface Stored<Value> {
  readonly entries: ReadonlyMap<string, Value>;
  /** Changes a copy of the entries. The copy replaces them once it is on disk. Calls take effect in order. */
  change(act: (entries: Map<string, Value>) => void): Promise<void>;
}

export async function openStored<Value>(disk: Disk, path: string): Promise<Stored<Value>> {
  let file: AtomicFile | undefined = await openAtomicFile(disk, path);
  let entries = new Map<string, Value>(file.value ? JSON.parse(Buffer.from(file.value).toString()) : []);
  let last = Promise.resolve();
  return {
    get entries() {
      return entries;
    },
    change(act) {
      const changing = last.then(async () => {
        const next = new Map(entries);
        act(next);
        const bytes = Buffer.from(JSON.stringify([...next]));
        if (bytes.length > bytesMax) throw new ApiError(507, `The server's file ${path} is full.`);
        file ??= await openAtomicFile(disk, path);
        await file.replace(bytes).catch((error: unknown) => {
          // After a failed write, the file must be opened again.
          file = undefined;
          throw error;
        });
        entries = next;
      });
      last = changing.catch(() => {});
      return changing;
    },
  };
}
