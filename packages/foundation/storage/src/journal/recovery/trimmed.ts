import type { Disk } from "@coterie/ports";
import { isDamage, isFileNotFound } from "../../errors.ts";
import { identityHash } from "../format.ts";
import { readExtent } from "../segments/extent.ts";
import { inspectSegment, segmentPath, segmentPaths } from "../segments/segment.ts";
import { scanRun } from "./scan.ts";

/**
 * The paths of segments that were trimmed, but are still in the folder, oldest first. A crash leaves them, and so does a copy that
 * is written over an earlier one. Then they may be incomplete, and there may be a gap after them.
 *
 * Only the extent proves a trim. The segments must also reach its end, or they could lack the records that replace the trimmed ones.
 */
export async function trimmedSegments(disk: Disk, folder: string, identity: string): Promise<string[]> {
  const hash = identityHash(identity);
  try {
    const extent = await readExtent(disk, folder, hash);
    if (extent === undefined || extent.start === 0) return [];
    const paths = segmentPaths(folder, await disk.list(folder));
    const count = paths.indexOf(segmentPath(folder, extent.start));
    if (count <= 0) return [];
    const path = paths.findLast((one) => one < segmentPath(folder, extent.end))!;
    const last = await inspectSegment(disk, path, identity);
    const { end } = await scanRun(disk, last, hash, () => {}, undefined);
    return last.base + end >= extent.end ? paths.slice(0, count) : [];
  } catch (error) {
    if (isDamage(error) || isFileNotFound(error)) return [];
    throw error;
  }
}
