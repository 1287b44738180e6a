import type { Disk } from "@coterie/ports";
import { isFileNotFound } from "../../errors.ts";
import { identityHash } from "../format.ts";
import type { JournalOptions } from "../options.ts";
import { inspectSegment, segmentPaths } from "../segments/segment.ts";
import { readBytes, scanRun } from "./scan.ts";

/**
 * Passes the valid records of a journal to `replay`, oldest first, without changing or creating anything. The journal may be
 * open: records that are appended or trimmed during the call may then be missing. `replay` must copy what it keeps. Damaged
 * records are not reported. Rejects with `JournalMismatchError`, `JournalCorruptError` for a damaged header, and `DiskError`.
 */
export async function peekJournal(
  disk: Disk,
  { folder, identity = "", replay }: Pick<JournalOptions, "folder" | "identity" | "replay">,
): Promise<void> {
  let buffer: Uint8Array | undefined;
  for (const path of segmentPaths(folder, await disk.list(folder))) {
    buffer ??= new Uint8Array(readBytes);
    try {
      await scanRun(disk, await inspectSegment(disk, path, identity), identityHash(identity), replay, buffer);
    } catch (error) {
      if (!isFileNotFound(error)) throw error;
    }
  }
}
