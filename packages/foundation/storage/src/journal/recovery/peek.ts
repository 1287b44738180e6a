import type { Disk } from "@coterie/ports";
import { isFileNotFound } from "../../errors.ts";
import { identityHash, segmentHeaderBytes } from "../format.ts";
import type { JournalOptions } from "../options.ts";
import { inspectSegment, type Segment, segmentPaths } from "../segments/segment.ts";
import { readBytes, scanRun } from "./scan.ts";
import { trimmedSegments } from "./trimmed.ts";

interface PeekOptions extends Pick<JournalOptions, "folder" | "identity" | "replay"> {
  /** Called if the journal's writer may have caused a gap in the records. Without this call, only the latest can be missing. */
  readonly onGap?: (() => void) | undefined;
}

/**
 * Passes the valid records of a journal to `replay`, oldest first, without changing or creating anything. The journal may be
 * open: records that are appended or trimmed during the call may then be missing. `replay` must copy what it keeps. Damaged
 * records are not reported. Rejects with `JournalMismatchError`, `JournalCorruptError` for a damaged header, and `DiskError`.
 */
export async function peekJournal(
  disk: Disk,
  { folder, identity = "", replay, onGap }: PeekOptions,
): Promise<void> {
  const hash = identityHash(identity);
  let buffer: Uint8Array | undefined;
  let before: { readonly segment: Segment; readonly end: number } | undefined;
  const trimmed = await trimmedSegments(disk, folder, identity);
  for (const path of segmentPaths(folder, await disk.list(folder))) {
    if (trimmed.includes(path)) continue;
    buffer ??= new Uint8Array(readBytes);
    try {
      const segment = await inspectSegment(disk, path, identity);
      const { end } = await scanRun(disk, segment, hash, replay, buffer);
      if (onGap && before && end > segmentHeaderBytes) {
        // The writer may have filled the previous segment after it was read.
        const rest = await scanRun(disk, before.segment, hash, () => {}, buffer, before.end);
        if (rest.end > before.end) onGap();
      }
      before = { segment, end };
    } catch (error) {
      if (!isFileNotFound(error)) throw error;
      onGap?.();
    }
  }
}
