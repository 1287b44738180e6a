import type { Disk, DiskFile } from "@coterie/ports";
import { identityHash } from "./format.ts";
import { GroupCommitter } from "./group-commit/committer.ts";
import { type JournalOptions, journalSettings } from "./options.ts";
import type { NewRecord } from "./record-parts.ts";
import { recover, removeSegments } from "./recovery/recovery.ts";
import { trimmedSegments } from "./recovery/trimmed.ts";
import { demandExtent, ExtentFile, readExtent } from "./segments/extent.ts";
import type { Excerpt, RecordPlace } from "./segments/read.ts";
import { createSegment, findSegments, plannedBytes, type Segment } from "./segments/segment.ts";
import { openAsOnlyWriter } from "./single-writer.ts";

/**
 * A write-ahead log of opaque records. Once `append` has resolved, its records survive process and system crashes and power
 * failures, provided that the disk keeps synced data.
 *
 * Appends made while the disk is busy are written and synced together (group commit), so throughput grows with the number of
 * appends in progress. Several protocols may share a journal, which keeps all their records in one common order.
 */
export interface Journal extends AsyncDisposable {
  /** The position of the oldest byte that the journal still contains. */
  readonly start: number;
  /** All records before this position are durable. */
  readonly end: number;
  /** Bytes waiting to be written, for back-pressure. */
  readonly pendingBytes: number;
  /**
   * Appends the records in order. Resolves with the position of the first record once all records are durable. Appends resolve
   * in the order of the calls. After a crash, part of an unresolved append may have survived, but never a later record without
   * the earlier ones. An append without records waits for the appends before it. The records are copied, so the caller may
   * reuse its buffers at once, except for the lent parts of a `RecordInParts`. An append cannot be cancelled.
   *
   * Rejects with `RecordTooLargeError`, `JournalOverloadedError`, `JournalClosedError` (nothing was appended),
   * `JournalFullError` (make room and append again), `JournalFailedError` (final: stop the node).
   */
  append(records: readonly NewRecord[]): Promise<number>;
  /**
   * Reads records, starting at `position`, which an append or an earlier read must have returned. Returns at least one record,
   * and more if they fit in `bytesMax`. Returns no records when everything durable has been read, and `undefined` when the
   * position has been trimmed. Each record is verified. Reads and writes do not wait for each other.
   *
   * Rejects with `JournalCorruptError` when durable bytes have changed, `JournalClosedError`, and `DiskError`.
   */
  read(position: number, bytesMax: number): Promise<Excerpt | undefined>;
  /**
   * Reads single durable records, and skips those between them. Returns the first record, and perhaps those that follow it in
   * `places`. Returns `undefined` if the first was trimmed. Rejects like `read`. Every journal from `openJournal` has this method.
   * @internal
   */
  pick?(places: readonly RecordPlace[]): Promise<readonly Uint8Array[] | undefined>;
  /**
   * Removes the segments that end at or before `position`. To keep an older record, append it again and await that append
   * first. The removal is durable when the call resolves. The current segment is always kept. Rejects with `InvalidOptionError`
   * for an invalid position, and with `DiskError`, after which some of the segments may remain.
   */
  trim(position: number): Promise<void>;
  /**
   * Reads and checks all durable records, and yields the number of bytes that each short step has read. Throws
   * `JournalCorruptError` if bytes have changed or a segment is missing. Every journal from `openJournal` has this method.
   */
  verify?(): AsyncIterable<number>;
  /**
   * Continues in a new segment, and resolves with its position. To get rid of damaged segments, call this, append what is still
   * needed, and trim up to that position. Rejects like `append`. Every journal from `openJournal` has this method.
   */
  roll?(): Promise<number>;
  /**
   * Counters and gauges: appends, records, bytes, syncs, segments, pendingBytes. With the option `now`, also the duration of
   * writes including their syncs: syncMsTotal, syncMsMax (the longest), syncMsLast, syncMsNow (the one in progress).
   */
  metrics(): Readonly<Record<string, number>>;
  /** Waits for appends in progress, then closes the files. Later appends reject. Calling it twice is harmless. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Opens the journal in a folder, or creates an empty one, and passes every record to `options.replay` before it resolves. If
 * the journal is already open on the same `Disk` object, the earlier instance stops and rejects further appends. Two processes
 * that write to one folder destroy the journal: the caller must prevent that, for instance with `lockFolder`.
 *
 * Rejects with `JournalCorruptError` when durable bytes have changed, with `JournalMismatchError` when the journal has another
 * identity or format, and with `InvalidOptionError` and `DiskError`. Reads each segment once, so it takes linear time and
 * constant memory.
 */
export async function openJournal(disk: Disk, options: JournalOptions): Promise<Journal> {
  const settings = journalSettings(options);
  const { folder, identity, segmentBytes, replay, replayReuses } = settings;
  return openAsOnlyWriter(disk, folder, async (closed) => {
    const trimmed = await trimmedSegments(disk, folder, identity);
    const found = await findSegments(disk, folder, identity, trimmed);
    const hash = identityHash(identity);
    const known = settings.extent === "check" ? await readExtent(disk, folder, hash) : undefined;
    if (known && found.length === 0) demandExtent(folder, known, [], 0);
    const bytes = plannedBytes(0, segmentBytes);
    const first = found[0] ?? (await createSegment(disk, folder, { base: 0, bytes, identity }));
    const segments: [Segment, ...Segment[]] = [first, ...found.slice(1)];
    const tail = await recover(disk, segments, hash, replay, replayReuses, (end) => {
      if (known) demandExtent(folder, known, segments, end);
    });
    await removeSegments(disk, trimmed);
    const reach = { start: first.base, end: tail.segment.base + tail.offset };
    const extent = settings.extent === "none" ? undefined : new ExtentFile(disk, folder, hash, reach);
    await extent?.store();
    const files: DiskFile[] = [];
    while (files.length < settings.writesMax) files.push(await disk.open(tail.segment.path));
    return new GroupCommitter(disk, settings, { ...tail, extent }, files, closed);
  });
}
