import type { Batch, BatchReference, Block, Command, Vote } from "../gen/bft.ts";

/** Hashes and signatures, provided by the node. All members must use the same algorithms. */
export interface Signatures {
  hash(bytes: Uint8Array): string;
  sign(text: string): Uint8Array;
  verify(publicKey: string, text: string, signature: Uint8Array): boolean;
}

/** The signed text includes the chain's name, so a vote is not valid in another chain. */
export function textOfVote(chain: string, vote: Omit<Vote, "signature">): string {
  const { kind, height, round, block, since = "", validator } = vote;
  return `${chain}/vote/${validator}/${height}/${round}/${kind}/${since}/${block}`;
}

/** Returns the text that a batch's signature covers. `digest`: the digest of the batch's commands. */
export function textOfBatch(
  chain: string,
  { origin, sequence }: Pick<Batch, "origin" | "sequence">,
  digest: string,
): string {
  return `${chain}/batch/${origin}/${sequence}/${digest}`;
}

/** Returns the text that a block's hash covers. */
export function textOfBlock(
  { height, previous, time, validators }: Omit<Block, "batches">,
  references: readonly BatchReference[],
): string {
  const voters = validators.map(({ id, publicKey, power }) => `${id}:${publicKey}:${power}`);
  const batches = references.map(({ origin, sequence, digest }) => `${origin}:${sequence}:${digest}`);
  return `${height}/${previous}/${time}/${voters.join()}/${batches.join()}`;
}

/** Returns the digest of a batch's commands. It covers their ids and lengths, followed by their data. */
export function digestOf(signatures: Pick<Signatures, "hash">, commands: readonly Command[]): string {
  const places = Buffer.from(`${commands.map(({ id, data }) => `${id}:${data.length}`).join()}/`);
  return signatures.hash(Buffer.concat([places, ...commands.map(({ data }) => data)]));
}
