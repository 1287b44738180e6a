import { equalBytes } from "@coterie/ports";
import { NoteFormatError } from "../../errors.ts";
import { emptyRoot, type Hash, hashBytes } from "../merkle/hashes.ts";
import { base64, fromBase64 } from "./keys.ts";

/** The state of a log at one point in time (C2SP tlog-checkpoint). */
export interface Checkpoint {
  /** The log's name, such as `example.com/audit`. */
  readonly origin: string;
  /** Number of entries. */
  readonly size: number;
  /** Root of the Merkle tree over the entries. */
  readonly root: Hash;
}

/** A checkpoint as a signed note, with its number of entries. */
export interface SignedCheckpoint {
  readonly size: number;
  readonly note: string;
}

/** Returns a checkpoint's text, which the log signs. */
export function checkpointText({ origin, size, root }: Checkpoint): string {
  return `${origin}\n${size}\n${base64(root)}\n`;
}

/** Parses the text of a signed note. Lines after the third are ignored. Throws `NoteFormatError`. */
export function readCheckpoint(text: string): Checkpoint {
  const [origin, digits, root, ...others] = text.split("\n");
  const size = readCount(digits);
  const hash = fromBase64(root ?? "");
  const isWhole = others.length > 0 && others.indexOf("") === others.length - 1;
  if (!origin || size === undefined || hash?.length !== hashBytes || !isWhole)
    throw new NoteFormatError("Invalid checkpoint: expected lines with the log's name, size and root hash.");
  if (size === 0 && !equalBytes(hash, emptyRoot))
    throw new NoteFormatError("Invalid checkpoint: at size 0, the root must be that of an empty tree.");
  return { origin, size, root: hash };
}

/** Parses a non-negative integer in decimal digits without leading zeros. */
export function readCount(digits: string | undefined): number | undefined {
  const count = /^(0|[1-9]\d*)$/.test(digits ?? "") ? Number(digits) : Number.NaN;
  return Number.isSafeInteger(count) ? count : undefined;
}
