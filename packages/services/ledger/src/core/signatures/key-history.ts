import { NoteFormatError } from "../../errors.ts";
import { readCount } from "./checkpoint.ts";
import { readVerifier, type VerifierKey } from "./keys.ts";
import { openNote, readNote } from "./note.ts";

/** One of the keys that a log has had. */
export interface KeyPeriod {
  readonly verifier: string;
  /** The number of published entries when the log began to sign with this key. */
  readonly since: number;
}

/** Has spaces, unlike the name of a log, so that a signed history cannot pass for a checkpoint. */
const header = "coterie ledger keys v1";

/** Returns the text of the note `public/keys`: one line for each key, the current key last. */
export function keyHistoryText(history: readonly KeyPeriod[]): string {
  return [header, ...history.map(({ since, verifier }) => `${since} ${verifier}`), ""].join("\n");
}

/** Parses a history that its own last key has signed. Throws `NoteFormatError`, or `NotProvenError`. */
export function readKeyHistory(note: string): readonly KeyPeriod[] {
  const [first, ...lines] = readNote(note).text.slice(0, -1).split("\n");
  if (first !== header || lines.length === 0)
    throw new NoteFormatError(
      `Invalid list of keys: expected the line "${header}", and a line for each key.`,
    );
  const history = lines.map((line) => {
    const [digits, verifier = ""] = line.split(" ");
    const since = readCount(digits);
    if (since === undefined) throw new NoteFormatError("Invalid list of keys: a line has no size.");
    return { verifier: readVerifier(verifier).text, since };
  });
  openNote(note, readVerifier(history.at(-1)!.verifier));
  return history;
}

/**
 * Returns the keys in a ledger's file `public/keys`, the current key last, if the trusted verifier key has signed the file.
 * Throws `NotProvenError`, or `NoteFormatError`.
 */
export function verifyKeys(note: string, trusted: VerifierKey): readonly KeyPeriod[] {
  openNote(note, readVerifier(trusted));
  return readKeyHistory(note);
}
