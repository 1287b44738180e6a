import type { Disk } from "@coterie/ports";
import { memoryDisk, openJournal } from "@coterie/storage";
import { decodeRecord } from "../node/journal-writer.ts";
import { hasSegment, journalFolder } from "../node/open-ledger.ts";
import { appliedPath } from "../shared/applied.ts";
import { copyFile } from "./checkpoint-snapshot.ts";
import type { RawFinding } from "./finding.ts";

/** The journal entries that are not in the public files yet. */
export interface JournalContents {
  readonly entries: readonly Uint8Array[];
  readonly facts: readonly RawFinding[];
}

/** Reads a copy of the journal, because opening a journal writes to its files and the ledger may be running. */
export async function readJournal(disk: Disk, published: number): Promise<JournalContents> {
  const copy = memoryDisk();
  const names = await disk.list(journalFolder);
  if (!hasSegment(names)) {
    const isShared = (await disk.list("")).includes(appliedPath);
    return { entries: [], facts: isShared ? [] : [{ what: "damaged", file: journalFolder }] };
  }
  for (const name of names) await copyFile(disk, copy, `${journalFolder}/${name}`);
  const entries: Uint8Array[] = [];
  let gap: RawFinding | undefined;
  try {
    const journal = await openJournal(copy, {
      folder: journalFolder,
      // The files of a running ledger were copied at different times.
      extent: "reset",
      // Without `segmentBytes`, segments of any size can be read.
      replay: (record) => {
        const { first, entries: recorded } = decodeRecord(record);
        const next = published + entries.length;
        if (first > next) gap ??= { what: "deleted", first: next, last: first - 1, file: journalFolder };
        for (const entry of recorded.slice(Math.max(0, next - first))) entries.push(entry);
      },
    });
    await journal[Symbol.asyncDispose]();
  } catch (error) {
    const { file = journalFolder } = error as { file?: string };
    return { entries, facts: [{ what: "damaged", file }] };
  }
  return { entries, facts: gap ? [gap] : [] };
}
