import type { Chosen } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import type { DiskRoom } from "../disk/disk-room.ts";
import { InvalidOptionError } from "../errors.ts";
import { identityBytesMax, recordHeaderBytes, segmentHeaderBytes } from "./format.ts";
import type { Replay } from "./recovery/scan.ts";

export interface JournalOptions {
  /** The folder of the journal's files. It is created if it does not exist, and must not contain other files. */
  readonly folder: string;
  /**
   * Called with every stored record, oldest first, while the journal opens. The record is a view of a buffer of about
   * 1 MiB that is never overwritten: keeping the record keeps the whole buffer in memory. If `openJournal` rejects, discard
   * everything that was replayed. `openJournal` rejects with any error that `replay` throws.
   */
  readonly replay: Replay;
  /**
   * Replays all records from one buffer that later records overwrite, so `replay` must copy what it keeps. Opening a long
   * journal then needs constant memory, even before the garbage collector runs. Default: false.
   */
  readonly replayReuses?: boolean | undefined;
  /** The owner, such as `cluster/node`. No other owner can open the journal. At most 128 bytes of UTF-8. Default: `""`. */
  readonly identity?: string | undefined;
  /** Segment files begin at 128 KiB and double up to this size, a multiple of 4096 from 8192 to 2^28. Default: 16 MiB. */
  readonly segmentBytes?: number | undefined;
  /** The maximum record size in bytes, at most `segmentBytes` - 4120. Default: a quarter of a segment. */
  readonly recordBytesMax?: number | undefined;
  /**
   * The maximum number of bytes that may wait to be written. An append that would exceed it is rejected. Each waiting append takes
   * about 450 bytes more of memory. Default: 64 MiB.
   */
  readonly pendingBytesMax?: number | undefined;
  /**
   * The maximum number of concurrent writes, from 1 to 4. With more than one, records appended during a write do not wait for
   * it. Each write occupies a thread in the Node.js thread pool. Default: 1.
   */
  readonly writesMax?: number | undefined;
  /**
   * A monotonic clock in milliseconds, such as `performance.now`: `metrics` then includes how long syncs take. Default:
   * none, because a journal also runs in simulated time.
   */
  readonly now?: (() => number) | undefined;
  /**
   * A clock with timers, such as `host.clock`, to use instead of `now`. It saves one system call per write when appends
   * arrive within 10 ms of each other (see INTERNALS.md). Default: none.
   */
  readonly clock?: Pick<Clock, "now" | "wake"> | undefined;
  /**
   * Keeps the journal's first and last position in the file `extent`, for one more system call per write. With `"check"`, the
   * journal does not open if a segment is missing or was replaced by an older copy. `"reset"` accepts the segments as they are,
   * for instance in a copy of an open journal. With `"none"`, such a loss goes unnoticed. Default: `"check"`.
   */
  readonly extent?: "check" | "reset" | "none" | undefined;
  /** With `diskRoomOf(host)`, appends wait while the disk is full. Default: they reject with `JournalFullError`. */
  readonly room?: Pick<DiskRoom, "onShortage" | "makeRoom" | "retry"> | undefined;
}

/** Options with every default filled in. */
export type JournalSettings = Chosen<Omit<JournalOptions, "now" | "clock" | "room">> &
  Pick<JournalOptions, "now" | "clock" | "room">;

export function journalSettings(options: JournalOptions): JournalSettings {
  const { folder, replay, identity = "", segmentBytes = 2 ** 24, pendingBytesMax = 2 ** 26 } = options;
  const { replayReuses = false, recordBytesMax = Math.floor(segmentBytes / 4) } = options;
  // A mark must fit after the longest record.
  const capacity = segmentBytes - segmentHeaderBytes - 2 * recordHeaderBytes;
  demand("segmentBytes", segmentBytes, 8192, 2 ** 28);
  if (segmentBytes % 4096 !== 0)
    throw new InvalidOptionError(`segmentBytes must be a multiple of 4096, not ${segmentBytes}`);
  demand("recordBytesMax", recordBytesMax, 1, capacity);
  demand("pendingBytesMax", pendingBytesMax, 1, 2 ** 31 - 1);
  const identityBytes = new TextEncoder().encode(identity).length;
  demand("identity's length in bytes", identityBytes, 0, identityBytesMax);
  const { clock, now = clock && (() => clock.now()), writesMax = 1 } = options;
  demand("writesMax", writesMax, 1, 4);
  const { extent = "check", room } = options;
  if (extent !== "check" && extent !== "reset" && extent !== "none")
    throw new InvalidOptionError(`extent must be "check", "reset" or "none", not ${String(extent)}`);
  const sizes = { segmentBytes, recordBytesMax, pendingBytesMax, writesMax };
  return { folder, replay, replayReuses, identity, ...sizes, now, clock, extent, room };
}

function demand(name: string, value: number, min: number, max: number): void {
  if (!Number.isSafeInteger(value) || value < min || value > max)
    throw new InvalidOptionError(`${name} must be an integer from ${min} to ${max}, not ${value}`);
}
