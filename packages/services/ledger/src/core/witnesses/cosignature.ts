import { NotProvenError } from "../../errors.ts";
import { cosignedMessage, uint64, verifyCosignature } from "../signatures/cosigned-message.ts";
import type { Signer, Verifier } from "../signatures/keys.ts";
import { type Note, type Signature, signaturesOf } from "../signatures/note.ts";

/** A witness's statement: at this time, the checkpoint was the log's latest and was consistent with all earlier checkpoints. */
export interface Cosigned {
  readonly witness: string;
  /** Seconds since the Unix epoch. */
  readonly time: number;
}

/** Signs a checkpoint as a witness (C2SP tlog-cosignature). */
export function cosign(text: string, time: number, { verifier, sign }: Signer): Signature {
  const signature = sign(cosignedMessage(verifier, text, time));
  return { name: verifier.name, id: verifier.id, bytes: Buffer.concat([uint64(time), signature]) };
}

/** Returns the witness's statement if it has signed the checkpoint. Throws `NotProvenError` for an invalid signature. */
export function cosignedBy(note: Note, witness: Verifier): Cosigned | undefined {
  let latest: Cosigned | undefined;
  for (const { bytes } of signaturesOf(note, witness)) {
    const time = verifyCosignature(witness, note.text, bytes);
    if (time === undefined)
      throw new NotProvenError(`The signature of witness ${witness.name} is not valid for this checkpoint.`);
    if (latest === undefined || time > latest.time) latest = { witness: witness.name, time };
  }
  return latest;
}
