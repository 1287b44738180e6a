import { type Journal, openJournal } from "@coterie/storage";
import { emptyRoot, leafHash } from "../core/merkle/hashes.ts";
import { checkpointText } from "../core/signatures/checkpoint.ts";
import { signNote } from "../core/signatures/note.ts";
import { LedgerDamagedError } from "../errors.ts";
import type { LedgerSettings } from "../options.ts";
import { decodeRecord, type JournalLimits, JournalWriter } from "./journal-writer.ts";
import { type Ledger, LedgerNode, type LedgerParts } from "./ledger.ts";
import { MerkleLog } from "./merkle/merkle-log.ts";
import { PublicFiles } from "./public-files.ts";
import { Publisher } from "./publisher.ts";
import { adoptKey, type SignedFolder, verifyFolder } from "./signatures/key-change.ts";
import type { LogKeys } from "./signatures/log-keys.ts";
import { unsyncedDisk } from "./unsynced-disk.ts";

export interface LedgerEnvironment extends Omit<LedgerParts, "merkleLog" | "writer" | "publisher">, LogKeys {
  readonly settings: LedgerSettings & JournalLimits;
}

/** The journal has the entries that are not in the public files yet. */
export const journalFolder = "journal";

const isSegment = (name: string): boolean => /^\d{16}\.journal$/.test(name);
export const hasSegment = (names: readonly string[]): boolean => names.some(isSegment);

/** Opens or creates the ledger on a disk: verifies the public files against the signed root, and replays the journal. */
export async function openLedger(parts: LedgerEnvironment): Promise<Ledger> {
  const { disk, settings } = parts;
  const files = new PublicFiles(disk);
  if ((await files.readCheckpoint()) === undefined && hasSegment(await disk.list(journalFolder)))
    throw new LedgerDamagedError("The folder has a journal but no checkpoint. Restore public/checkpoint.");
  const { merkleLog, signed } = await openMerkleLog(files, parts);
  if (settings.sync && merkleLog.size > 0 && !hasSegment(await disk.list(journalFolder)))
    throw new LedgerDamagedError(
      "The journal is missing, and with it the latest entries. Restore it, or start a new ledger in another folder.",
    );
  const journal = await (settings.sync ? replay : replayUnsynced)(parts, merkleLog);
  const published = await adoptKey(files, signed, parts).catch(async (error: unknown) => {
    await journal[Symbol.asyncDispose]();
    throw error;
  });
  const writer = new JournalWriter(journal, merkleLog, settings);
  const publisher = new Publisher({ ...parts, merkleLog, writer, published });
  // Publishes the replayed entries, because a power failure could remove them from the journal.
  if (!settings.sync) await publisher.publish();
  return new LedgerNode({ ...parts, merkleLog, writer, publisher });
}

/** Opens the published state, or creates an empty state. Call `adoptKey` once the rest of the folder has been checked. */
export async function openMerkleLog(
  files: PublicFiles,
  keys: LogKeys,
): Promise<{ readonly merkleLog: MerkleLog; readonly signed: SignedFolder }> {
  const note = (await files.readCheckpoint()) ?? (await createCheckpoint(files, keys));
  await files.syncNotes();
  const signed = verifyFolder(note, await files.readKeys(), keys);
  const { size, root } = signed.checkpoint;
  return { merkleLog: await MerkleLog.open(files, size, root), signed };
}

/** Writes a checkpoint for the empty ledger, so that a missing checkpoint can later be recognized as a loss. */
async function createCheckpoint(files: PublicFiles, { signer }: LogKeys): Promise<string> {
  if ((await files.readKeys()) !== undefined)
    throw new LedgerDamagedError("The folder has public/keys but no checkpoint. Restore public/checkpoint.");
  const text = checkpointText({ origin: signer.verifier.name, size: 0, root: emptyRoot });
  const note = signNote(text, signer);
  await files.writeCheckpoint(note);
  return note;
}

/** Opens the journal and adds its entries that are not in the public files. */
function replay({ disk, settings }: LedgerEnvironment, merkleLog: MerkleLog): Promise<Journal> {
  return openJournal(disk, {
    folder: journalFolder,
    segmentBytes: settings.segmentBytes,
    // With an older copy of its journal, the ledger would sign other entries in place of entries that it has already signed.
    extent: settings.sync ? "check" : "none",
    replay: (record) => {
      const { first, entries } = decodeRecord(record);
      if (first > merkleLog.size)
        throw new LedgerDamagedError(`Entries ${merkleLog.size} to ${first - 1} are missing in the journal.`);
      // Copies each entry, because the entries are views of a large buffer.
      for (const entry of entries.slice(merkleLog.size - first))
        merkleLog.add(Uint8Array.from(entry), leafHash(entry));
    },
  });
}

/**
 * Like `replay`, for a journal without syncs. A power failure may have removed any part of the journal. Keeps the entries
 * before the first missing part, and starts a new journal.
 */
async function replayUnsynced(parts: LedgerEnvironment, merkleLog: MerkleLog): Promise<Journal> {
  const { disk } = parts;
  const unsynced = { ...parts, disk: unsyncedDisk(disk) };
  try {
    return await replay(unsynced, merkleLog);
  } catch (error) {
    if (!lossCodes.includes((error as { code?: unknown }).code)) throw error;
  }
  for (const name of await disk.list(journalFolder)) await disk.remove(`${journalFolder}/${name}`);
  return replay(unsynced, merkleLog);
}

const lossCodes: readonly unknown[] = ["LEDGER_DAMAGED", "JOURNAL_CORRUPT", "JOURNAL_MISMATCH"];
