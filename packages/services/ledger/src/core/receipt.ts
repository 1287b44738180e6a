import { refuseUnknown } from "@coterie/options";
import { LedgerOptionError, NoteFormatError, NotProvenError } from "../errors.ts";
import { type Entry, entryBytes } from "./entries/entry.ts";
import { hashBytes, leafHash } from "./merkle/hashes.ts";
import { type InclusionProof, verifyInclusion } from "./merkle/proofs.ts";
import { type Checkpoint, readCheckpoint, readCount } from "./signatures/checkpoint.ts";
import { base64, fromBase64, readVerifier, type VerifierKey } from "./signatures/keys.ts";
import { openNote, readNote } from "./signatures/note.ts";
import { type Cosigned, cosignedBy } from "./witnesses/cosignature.ts";

export const receiptMark = "c2sp.org/tlog-proof@v1";
/** Maximum height of a tree. */
const hashesMax = 64;

/** The keys that `verifyReceipt` trusts. */
export interface Trust {
  /** The log's verifier key. */
  readonly log: VerifierKey;
  /** Earlier verifier keys of the log, for receipts from before a change of its key. Default: none. */
  readonly previousKeys?: readonly VerifierKey[];
  /** The verifier keys of witnesses. Default: none. */
  readonly witnesses?: readonly VerifierKey[];
  /** Minimum number of witnesses that must have signed. Default: all. */
  readonly quorum?: number;
}

/** The result of `verifyReceipt`. */
export interface VerifiedReceipt {
  /** Index of the entry in the log, starting at 0. */
  readonly index: number;
  /** The signed state of the log that includes the entry. */
  readonly checkpoint: Checkpoint;
  /** The witnesses that have signed this state, with the times of their signatures. */
  readonly witnesses: readonly Cosigned[];
}

/** Returns a receipt in the format of C2SP's `tlog-proof`. */
export function receiptText({ index, hashes }: InclusionProof, checkpoint: string): string {
  return [receiptMark, `index ${index}`, ...hashes.map((hash) => base64(hash)), "", checkpoint].join("\n");
}

/** Parses a receipt without verifying it. Throws `NoteFormatError`. */
export function readReceipt(receipt: string): { proof: InclusionProof; checkpoint: string } {
  if (typeof receipt !== "string")
    throw new NoteFormatError('A receipt must be a string. Read its file with the encoding "utf8".');
  const separator = receipt.indexOf("\n\n");
  const [mark, ...lines] = receipt.slice(0, Math.max(separator, 0)).split("\n");
  if (mark !== receiptMark)
    throw new NoteFormatError(`Invalid receipt: the first line must be ${receiptMark}.`);
  // Application data, which is not part of the proof.
  if (lines[0]?.startsWith("extra ")) lines.shift();
  const index = readCount(/^index (\d+)$/.exec(lines.shift() ?? "")?.[1]);
  const hashes = lines.slice(0, hashesMax + 1).map((line) => fromBase64(line) ?? new Uint8Array());
  if (index === undefined || hashes.length > hashesMax || hashes.some(({ length }) => length !== hashBytes))
    throw new NoteFormatError("Invalid receipt: the index or one of the hashes is damaged.");
  const checkpoint = receipt.slice(separator + 2);
  const { size } = readCheckpoint(readNote(checkpoint).text);
  return { proof: { index, size, hashes }, checkpoint };
}

/**
 * Verifies offline that an entry is in a log. Throws `NotProvenError` if the receipt does not prove that, and
 * `NoteFormatError` if the text is not a receipt.
 */
export function verifyReceipt(receipt: string, entry: Entry, trust: Trust): VerifiedReceipt {
  if (typeof trust !== "object" || trust === null)
    throw new LedgerOptionError(
      "verifyReceipt expects the trusted keys as its third argument: `{ log: ledger.verifier }`.",
    );
  refuseUnknown("verifyReceipt", trust, ["log", "previousKeys", "witnesses", "quorum"], LedgerOptionError);
  const log = readVerifier(trust.log);
  const { previousKeys = [] } = trust;
  if (!Array.isArray(previousKeys))
    throw new LedgerOptionError("previousKeys must be a list of verifier keys.");
  const previous = previousKeys.map(readVerifier);
  if (previous.some(({ name }) => name !== log.name))
    throw new LedgerOptionError(`All previousKeys must be keys of the log ${log.name}.`);
  const { proof, checkpoint } = readReceipt(receipt);
  const read = readCheckpoint(openNote(checkpoint, [log, ...previous]));
  if (read.origin !== log.name)
    throw new NotProvenError(`The receipt is from the log ${read.origin}, not from ${log.name}.`);
  if (!verifyInclusion(proof, leafHash(entryBytes(entry)), read.root))
    throw new NotProvenError(`Not entry ${proof.index} of ${log.name}: the entry or receipt was changed.`);
  return { index: proof.index, checkpoint: read, witnesses: witnessesOf(checkpoint, trust) };
}

function witnessesOf(checkpoint: string, { witnesses = [], quorum = witnesses.length }: Trust): Cosigned[] {
  if (!(Number.isInteger(quorum) && quorum >= 0 && quorum <= witnesses.length))
    throw new LedgerOptionError(`quorum must be an integer from 0 to ${witnesses.length}, not ${quorum}.`);
  const note = readNote(checkpoint);
  // A repeated key counts as one witness.
  const known = [...new Set(witnesses)].map(readVerifier);
  const seen = known.map((witness) => cosignedBy(note, witness)).filter((cosigned) => cosigned !== undefined);
  if (seen.length < quorum)
    throw new NotProvenError(
      `${seen.length} of the trusted witnesses have signed this receipt, but ${quorum} are required.`,
    );
  return seen;
}
