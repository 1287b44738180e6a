import type { Wait } from "@coterie/ports";
import type { Content } from "../core/state.ts";
import { EphemeralError } from "../errors.ts";
import type { Files } from "../files.ts";

/** Writes an ephemeral file that is named after this node. */
export async function writeOwnFile(files: Files, path: string, content: Content, wait: Wait): Promise<void> {
  try {
    await files.write(path, content, { ...wait, ephemeral: true });
  } catch (error) {
    if (!(error instanceof EphemeralError)) throw error;
    // An earlier session of this node has the file until its lease expires, and would then take the file with it.
    const replacement = [
      { path, content: null },
      { path, content, ephemeral: true },
    ];
    await files.transaction(replacement, wait);
  }
}
