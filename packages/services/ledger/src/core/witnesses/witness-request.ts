import { equalBytes } from "@coterie/ports";
import { NoteFormatError } from "../../errors.ts";
import type { WitnessAnswer } from "../../options.ts";
import { type Hash, hashBytes } from "../merkle/hashes.ts";
import { verifyConsistency } from "../merkle/proofs.ts";
import { type Checkpoint, readCheckpoint, readCount } from "../signatures/checkpoint.ts";
import { base64, fromBase64, type Verifier } from "../signatures/keys.ts";
import { type Note, openNote, readNote } from "../signatures/note.ts";

/** Maximum number of hashes in a request (C2SP `tlog-witness`). */
const hashesMax = 63;

/** A log's request to a witness: proves that the new checkpoint extends the last checkpoint that the witness signed. */
interface WitnessRequest {
  /** The size of the last checkpoint that the witness has signed. */
  readonly old: number;
  readonly hashes: readonly Hash[];
  /** The new checkpoint, signed by the log. */
  readonly checkpoint: string;
}

export function witnessRequestText({ old, hashes, checkpoint }: WitnessRequest): string {
  return [`old ${old}`, ...hashes.map((hash) => base64(hash)), "", checkpoint].join("\n");
}

/** Throws `NoteFormatError`. */
function readWitnessRequest(text: string): WitnessRequest {
  const separator = text.indexOf("\n\n");
  const [first, ...lines] = text.slice(0, Math.max(separator, 0)).split("\n");
  const old = readCount(/^old (\d+)$/.exec(first ?? "")?.[1]);
  const hashes = lines.slice(0, hashesMax + 1).map((line) => fromBase64(line) ?? new Uint8Array());
  if (old === undefined || hashes.length > hashesMax || hashes.some(({ length }) => length !== hashBytes))
    throw new NoteFormatError("Invalid witness request: expected the old size, a proof, and a checkpoint.");
  return { old, hashes, checkpoint: text.slice(separator + 2) };
}

/** A parsed request with a checkpoint that is signed by a known log. */
export interface SignedRequest extends WitnessRequest {
  readonly note: Note;
  readonly next: Checkpoint;
}

const answer = (status: number, body: string): WitnessAnswer => ({ status, body: `${body}\n` });

/** Parses a request, or returns the reason for its rejection with a status code of C2SP's `tlog-witness`. */
export function readSignedRequest(
  text: string,
  logs: ReadonlyMap<string, Verifier | readonly Verifier[]>,
): SignedRequest | WitnessAnswer {
  let request: SignedRequest;
  try {
    const parsed = readWitnessRequest(text);
    const note = readNote(parsed.checkpoint);
    request = { ...parsed, note, next: readCheckpoint(note.text) };
  } catch (error) {
    return answer(400, (error as Error).message);
  }
  const log = logs.get(request.next.origin);
  if (log === undefined) return answer(404, `The log ${request.next.origin} is unknown to this witness.`);
  try {
    openNote(request.checkpoint, log);
  } catch (error) {
    return answer(403, (error as Error).message);
  }
  return request.old > request.next.size ? answer(400, "The old size is greater than the new one.") : request;
}

/** Returns the reason for not signing a request, or `undefined` if its checkpoint extends the last signed checkpoint. */
export function rejectionOf(
  { old, hashes, next }: SignedRequest,
  last: Checkpoint | undefined,
): WitnessAnswer | undefined {
  if (old !== (last?.size ?? 0)) return answer(409, String(last?.size ?? 0));
  // Every log extends an empty log, so the request must not contain a proof.
  const adds =
    last === undefined || old === 0
      ? hashes.length === 0 && (next.size > 0 || last === undefined || equalBytes(next.root, last.root))
      : verifyConsistency({ from: old, to: next.size, hashes }, last.root, next.root);
  return adds
    ? undefined
    : answer(422, "The checkpoint does not extend the last one that this witness has signed.");
}
