// Finds the restore points of a continuous backup.
import type { TokenTable } from "../core/token-table.ts";
import { ClusterBackupError } from "../errors.ts";
import { type Archive, BucketError } from "./archive.ts";
import { type Base, type SegmentHeader, segmentName } from "./layout.ts";
import { type BackupRights, baseFor } from "./policy.ts";
import type { Segment } from "./segment.ts";

/** A time span in which a backup can restore every point. Times are milliseconds since 1970. */
export interface BackupRange {
  readonly from: number;
  readonly to: number;
  /** 1 for the first cluster, and one more after each restore. */
  readonly generation: number;
}

/** A point whose segments are complete and intact. */
export interface RestorePoint {
  readonly base: Base;
  readonly number: number;
  readonly header: SegmentHeader;
  readonly tokens: TokenTable | undefined;
  /** For each `documentKey`, the last segment with the document. */
  readonly documents: ReadonlyMap<string, number>;
  readonly restoredAfter: BackupRights["restoredAfter"];
}

export const timeText = (ms: number): string => new Date(ms).toISOString();

/** A writer's later copy of a document includes its earlier ones. Another writer's copy may not. */
export const documentKey = ({ writer }: SegmentHeader, name: string): string => `${writer} ${name}`;

export const isDamage = (error: unknown): error is ClusterBackupError =>
  error instanceof ClusterBackupError && !(error instanceof BucketError);

export const noBase = ({ url }: Archive): Error =>
  new ClusterBackupError(
    `${url} has no complete backup. Either the URL is wrong, or the cluster has not finished its first upload.`,
  );

/** Throws unless a segment continues the run of the segment before it, or begins a run. */
export function demandLink(archive: Archive, runId: string, { number, header }: Segment): void {
  if (header.run.id !== runId && header.run.first !== number)
    throw new ClusterBackupError(`${archive.url}/${segmentName(number)} belongs to another backup.`);
}

/** Finds the last point up to the time `at`, and checks its segments. Throws `ClusterBackupError`. */
export async function findPoint(
  archive: Archive,
  at: number = Number.POSITIVE_INFINITY,
): Promise<RestorePoint> {
  const bases = await archive.bases();
  if (bases.length === 0) throw noBase(archive);
  const name = baseFor(bases, at);
  if (name === undefined)
    throw new ClusterBackupError(
      `${archive.url} begins at ${timeText(bases[0]!.time)}. Choose a later time.`,
    );
  const base = await archive.base(name);
  const last = Math.max(base.point, (await archive.lastNumber(base.first)) ?? 0);
  const documents = new Map<string, number>();
  let point: Pick<RestorePoint, "number" | "header" | "tokens"> | undefined;
  let tokens: TokenTable | undefined;
  try {
    for await (const segment of archive.segments(base.first, last)) {
      const { number, header } = segment;
      demandLink(archive, base.run.id, segment);
      if (header.run.id !== base.run.id && (!point || header.run.followsGap || header.time <= at))
        throw new ClusterBackupError(`${archive.url} has a gap at that time.`);
      if (point && header.time > at) break;
      tokens = header.tokens ?? tokens;
      for (const document of segment.documents) documents.set(documentKey(header, document.name), number);
      if (header.isPoint && number >= base.point) point = { number, header, tokens };
      if (point?.header.time === at) break;
    }
  } catch (error) {
    if (!point || !isDamage(error)) throw error;
    throw new ClusterBackupError(
      `${error.message} To restore the last point before that, set restore.at (COTERIE_RESTORE_AT) to ${timeText(point.header.time)}.`,
    );
  }
  // Damage after the point does not prevent the restore.
  const head = await archive.segment(last).catch((error: unknown) => {
    if (!isDamage(error)) throw error;
  });
  return {
    ...point!,
    base,
    documents,
    restoredAfter: head ? { run: head.header.run.id, number: last } : undefined,
  };
}

/** The time spans that can be restored, oldest first. Notices missing segments, but reads only few objects. */
export async function findRanges(archive: Archive): Promise<BackupRange[]> {
  const ranges: BackupRange[] = [];
  let covered = 0;
  for (const name of await archive.bases()) {
    if (name.first <= covered) continue;
    const { first, point, time, run } = await archive.base(name);
    let end = first - 1;
    for await (const number of archive.numbers(first)) {
      if (number > end + 1) break;
      end = number;
    }
    if (end < point) continue;
    const headerOf = async (number: number): Promise<SegmentHeader> => (await archive.segment(number)).header;
    // Most backups have one run, so the search begins at the end.
    for (let low = point, middle = end; low < end; middle = Math.ceil((low + end) / 2))
      if ((await headerOf(middle)).run.id === run.id) low = middle;
      else end = middle - 1;
    covered = end;
    let header = await headerOf(end);
    while (!header.isPoint) header = await headerOf(--end);
    ranges.push({ from: time, to: header.time, generation: run.generation });
  }
  return ranges;
}
