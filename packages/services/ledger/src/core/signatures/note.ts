import { equalBytes } from "@coterie/ports";
import { NoteFormatError, NotProvenError } from "../../errors.ts";
import { verifyCosignature } from "./cosigned-message.ts";
import { base64, fromBase64, type Signer, type Verifier } from "./keys.ts";

/** A text and its signatures (C2SP signed-note). */
export interface Note {
  /** Ends with a newline. */
  readonly text: string;
  readonly signatures: readonly Signature[];
}

export interface Signature {
  readonly name: string;
  readonly id: Uint8Array;
  readonly bytes: Uint8Array;
}

/** Maximum number of signatures of a note. The specification requires support for at least 16. */
const signaturesMax = 100;
const noteLengthMax = 1_000_000;

export const utf8 = (text: string): Uint8Array => Buffer.from(text, "utf8");

export function signatureLine({ name, id, bytes }: Signature): string {
  return `\u2014 ${name} ${base64(id, bytes)}\n`;
}

/** Signs a text, which must end with a newline. */
export function signNote(text: string, ...signers: readonly Signer[]): string {
  const lines = signers.map(({ verifier: { name, id }, sign }) =>
    signatureLine({ name, id, bytes: sign(utf8(text)) }),
  );
  return `${text}\n${lines.join("")}`;
}

/** Parses a note without verifying it. Throws `NoteFormatError`. */
export function readNote(note: string): Note {
  const separator = typeof note === "string" && note.length <= noteLengthMax ? note.lastIndexOf("\n\n") : -1;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the format forbids them.
  if (separator < 0 || !note.endsWith("\n") || /[\0-\x09\x0b-\x1f]/.test(note) || !note.isWellFormed())
    throw new NoteFormatError("Invalid signed note: expected a text, an empty line, and signatures.");
  const lines = note.slice(separator + 2, -1).split("\n");
  if (lines.length > signaturesMax)
    throw new NoteFormatError(`A note can have at most ${signaturesMax} signatures, not ${lines.length}.`);
  return { text: note.slice(0, separator + 1), signatures: lines.map(readSignature) };
}

/** Throws `NoteFormatError`. */
export function readSignature(line: string): Signature {
  const [, name, data] = /^\u2014 ([^\s+]+) (\S+)$/.exec(line) ?? [];
  const bytes = fromBase64(data ?? "");
  if (name === undefined || bytes === undefined || bytes.length < 5)
    throw new NoteFormatError(`Invalid signature line in a note: ${JSON.stringify(line.slice(0, 100))}.`);
  return { name, id: bytes.subarray(0, 4), bytes: bytes.subarray(4) };
}

/** Returns the signatures that claim to be by this key. */
export function signaturesOf(note: Note, { name, id }: Verifier): Signature[] {
  return note.signatures.filter((signature) => signature.name === name && equalBytes(signature.id, id));
}

/** Other logs may sign their checkpoints with ML-DSA-44, which has only the format of a cosignature. */
function isValid(verifier: Verifier, text: string, bytes: Uint8Array): boolean {
  if (verifier.kind === "ml-dsa-44") return verifyCosignature(verifier, text, bytes) !== undefined;
  return verifier.verify(utf8(text), bytes);
}

/**
 * Returns a note's text if one of the keys has signed it. Signatures of other keys are ignored, but an invalid signature of one
 * of these keys is an error. Throws `NoteFormatError`, or `NotProvenError`.
 */
export function openNote(note: string, trusted: Verifier | readonly Verifier[]): string {
  const read = readNote(note);
  const verifiers = [trusted].flat();
  if (verifiers.every((verifier) => signaturesOf(read, verifier).length === 0))
    throw new NotProvenError(`${verifiers[0]?.name} has not signed this note.`);
  for (const verifier of verifiers)
    if (!signaturesOf(read, verifier).every(({ bytes }) => isValid(verifier, read.text, bytes)))
      throw new NotProvenError(
        `The signature of ${verifier.name} is not valid for this note: the text or the signature was changed.`,
      );
  return read.text;
}
