import { type Checkpoint, readCheckpoint, type SignedCheckpoint } from "../../core/signatures/checkpoint.ts";
import { type KeyPeriod, keyHistoryText, readKeyHistory } from "../../core/signatures/key-history.ts";
import { readVerifier } from "../../core/signatures/keys.ts";
import { openNote, readNote, signatureLine, signaturesOf, signNote } from "../../core/signatures/note.ts";
import { LedgerDamagedError } from "../../errors.ts";
import { keysPath, type PublicFiles } from "../public-files.ts";
import type { LogKeys } from "./log-keys.ts";

/** The verified checkpoint of a folder, and the keys that the folder has had. */
export interface SignedFolder {
  readonly note: string;
  readonly checkpoint: Checkpoint;
  readonly keysNote: string | undefined;
  /** Never empty. The last key has signed the checkpoint. */
  readonly history: readonly KeyPeriod[];
}

/** Verifies a folder's checkpoint with the ledger's key or a previous one. Throws `LedgerDamagedError`. */
export function verifyFolder(note: string, keysNote: string | undefined, keys: LogKeys): SignedFolder {
  const { verifier } = keys.signer;
  const recorded =
    keysNote === undefined
      ? undefined
      : orDamaged(`${keysPath} was changed. Restore it.`, () => readKeyHistory(keysNote));
  // The list of keys is not trusted: an attacker who rewrites the folder can replace it, too.
  const trusted = [...(keys.previous ?? []), verifier];
  const checkpoint = orDamaged(
    "The checkpoint in the folder is not signed by this key: it was changed, or the key belongs to another log. If the log has a new key, pass the verifier of the last one in the option previousKeys.",
    () => readCheckpoint(openNote(note, trusted)),
  );
  if (checkpoint.origin !== verifier.name)
    throw new LedgerDamagedError(`The checkpoint is of the log ${checkpoint.origin}, not ${verifier.name}.`);
  if (recorded)
    orDamaged(
      `The last key in ${keysPath} has not signed the checkpoint. Restore both from one backup.`,
      () => openNote(note, readVerifier(recorded.at(-1)!.verifier)),
    );
  const signedBy = trusted.find((one) => signaturesOf(readNote(note), one).length > 0)!;
  return { note, checkpoint, keysNote, history: recorded ?? [{ verifier: signedBy.text, since: 0 }] };
}

function orDamaged<Result>(message: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    throw new LedgerDamagedError(message, { cause });
  }
}

/** Signs a verified folder with the ledger's keys, and records a new key. Resolves with the published checkpoint. */
export async function adoptKey(
  files: PublicFiles,
  folder: SignedFolder,
  { signer, previousSigners = [] }: LogKeys,
): Promise<SignedCheckpoint> {
  const { size } = folder.checkpoint;
  const signers = [signer, ...previousSigners];
  const last = readVerifier(folder.history.at(-1)!.verifier);
  const isNew = last.text !== signer.verifier.text;
  // The last key's signature stays, because the folder must also open after a crash between the two writes.
  const read = readNote(folder.note);
  const missing = signers.filter(({ verifier }) => signaturesOf(read, verifier).length === 0);
  let { note } = folder;
  if (missing.length > 0) {
    const kept = signaturesOf(read, last);
    const witnesses = read.signatures.filter(({ name }) => name !== last.name);
    const others = signers.filter(({ verifier }) => verifier.text !== last.text);
    note = signNote(read.text, ...others) + [...kept, ...witnesses].map(signatureLine).join("");
    await files.writeCheckpoint(note);
  }
  const history = isNew
    ? [...folder.history, { verifier: signer.verifier.text, since: size }]
    : folder.history;
  const keysNote = signNote(keyHistoryText(history), ...signers);
  if (keysNote !== folder.keysNote) await files.writeKeys(keysNote);
  return { size, note };
}
