import type { PlantedBug } from "../src/index.ts";
import { clusters } from "./planted-clusters.ts";

function bug(
  name: string,
  what: string,
  file: string,
  find: string,
  replace: string,
  withinSeeds = 200,
): PlantedBug {
  const url = new URL(`../../../foundation/storage/src/${file}`, import.meta.url);
  return { name, what, file: url, find, replace, withinSeeds, suite: "journal" };
}

const journal: readonly PlantedBug[] = [
  bug(
    "acknowledge-before-sync",
    "resolves appends that are written but not synced",
    "journal/group-commit/committer.ts",
    "synced = file.sync();",
    "",
  ),
  bug(
    "failed-sync-forgotten",
    "continues after a failed sync, as if the next one would write the same data",
    "journal/group-commit/committer.ts",
    "synced = file.sync();",
    "synced = file.sync().catch(() => {});",
  ),
  bug(
    "recovery-not-synced",
    "replays records after a crash without making them durable",
    "journal/recovery/recovery.ts",
    "if (proven < dataEnd) await file.sync();",
    "",
  ),
  bug(
    "segment-name-not-synced",
    "writes records into a segment whose name is not durable",
    "journal/segments/segment.ts",
    "  await disk.rename(draft, path);\n  await disk.syncFolder(folder);",
    "  await disk.rename(draft, path);",
  ),
  bug(
    "trim-too-much",
    "removes the segment that contains the position",
    "journal/segments/segments.ts",
    "(segment) => endOf(segment) > position",
    "(segment) => segment.base > position",
  ),
];

const snapshots: readonly PlantedBug[] = [
  bug(
    "snapshot-not-synced",
    "commits a snapshot whose body is not durable",
    "snapshot/writer.ts",
    "      await this.#file.sync();\n",
    "",
  ),
  bug(
    "snapshot-oldest-kept",
    "removes the newest snapshots instead of the oldest",
    "snapshot/store.ts",
    "of this.#sequences.slice(count))",
    "of this.#sequences.toReversed().slice(count))",
  ),
];

/**
 * Bugs of the journal and the snapshot store of `@coterie/storage`, and of how a host distinguishes clusters.
 */
export const planted: readonly PlantedBug[] = [...journal, ...snapshots, ...clusters];

/**
 * The first needs a torn write whose records end exactly where a later one begins. The second needs a process
 * that crashes within the half millisecond between a rename and its sync, with a power failure soon after.
 */
export const notFoundYet: readonly PlantedBug[] = [
  bug(
    "torn-write-left",
    "does not clear the remains of a torn write, which a new record may then precede",
    "journal/recovery/recovery.ts",
    "  await clear(file, run.end, dataEnd);\n  if (proven",
    "  if (proven",
  ),
  bug(
    "snapshot-found-not-synced",
    "relies on a snapshot whose name may not be durable",
    "snapshot/store.ts",
    "  await disk.syncFolder(folder);\n  const numbers",
    "  const numbers",
  ),
];
