import { readFile } from "node:fs/promises";
import { decodeTextFile } from "@coterie/options";

/** Reads the file of a flag, without a byte order mark. Windows' tools write such a mark, also for UTF-16. */
export async function readText(flag: string, file: string): Promise<string> {
  const bytes = await readFile(file).catch((cause: Error) => {
    throw new Error(`${flag} ${file} cannot be read: ${cause.message}`, { cause });
  });
  return decodeTextFile(bytes);
}
