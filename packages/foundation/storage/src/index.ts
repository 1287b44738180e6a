export type { Disk, DiskFile } from "@coterie/ports";
export { fileDisk } from "#node/disk/file-disk";
export { lockFolder } from "#node/disk/folder-lock";
export { crc32 } from "#node/journal/checksum";
export {
  type AtomicFile,
  type AtomicFileOptions,
  openAtomicFile,
  readAtomicFile,
} from "./atomic-file/atomic-file.ts";
export { type MirroredFile, openMirroredFile, readMirroredFile } from "./atomic-file/mirrored-file.ts";
export { type DiskRoom, diskRoomOf, type RoomHost } from "./disk/disk-room.ts";
export type { FileDiskOptions } from "./disk/file-disk.ts";
export { memoryDisk } from "./disk/memory-disk.ts";
export {
  AtomicFileCorruptError,
  AtomicFileFailedError,
  DiskError,
  type DiskFault,
  DiskFullError,
  FileNotFoundError,
  FolderInUseError,
  FolderLockError,
  InvalidOptionError,
  InvalidPathError,
  isDamage,
  JournalClosedError,
  JournalCorruptError,
  JournalFailedError,
  JournalFullError,
  JournalMismatchError,
  JournalOverloadedError,
  RecordTooLargeError,
  SnapshotCorruptError,
  SnapshotStateError,
} from "./errors.ts";
export {
  type CompactingJournal,
  type CompactingJournalOptions,
  type JournaledState,
  openCompactingJournal,
} from "./journal/compacting-journal.ts";
export { type Healing, type HealingJournalOptions, openHealingJournal } from "./journal/healing-journal.ts";
export { type Journal, openJournal } from "./journal/journal.ts";
export type { JournalOptions } from "./journal/options.ts";
export {
  copiedBytesOf,
  type LentPart,
  lentPartsOf,
  type NewRecord,
  type RecordInParts,
  recordLength,
} from "./journal/record-parts.ts";
export * from "./journal/records.ts";
export { peekJournal } from "./journal/recovery/peek.ts";
export type { Replay } from "./journal/recovery/scan.ts";
export type { Excerpt } from "./journal/segments/read.ts";
export type { Snapshot } from "./snapshot/reader.ts";
export { openSnapshots, peekSnapshot, type SnapshotOptions, type SnapshotStore } from "./snapshot/store.ts";
export type { SnapshotWriter } from "./snapshot/writer.ts";
