import type { Vote } from "../../gen/bft.ts";
import { type Signatures, textOfVote } from "../signatures.ts";

/**
 * Signs this member's votes. Signs each step (height, round, kind) at most once and in order, even across restarts. `signed`
 * contains the votes of this height that were on disk.
 */
export class Signer {
  readonly #signatures: Signatures;
  readonly #chain: string;
  /** The votes to store: those of the latest two rounds at this height. Other members may still need them. */
  signed: readonly Vote[];

  constructor(signatures: Signatures, chain: string, signed: readonly Vote[]) {
    this.#signatures = signatures;
    this.#chain = chain;
    this.signed = signed;
  }

  sign(vote: Omit<Vote, "signature">): Vote | undefined {
    if (!this.isNext(vote)) return undefined;
    const signed = { ...vote, signature: this.#signatures.sign(textOfVote(this.#chain, vote)) };
    const recent = this.signed.filter((one) => one.height === vote.height && one.round >= vote.round - 1);
    this.signed = [...recent, signed];
    return signed;
  }

  /** Whether a vote is later than this member's stored votes. If such a vote has a valid signature, the disk has lost it. */
  isNext({ height, round, kind }: Omit<Vote, "signature">): boolean {
    const last = this.signed.at(-1);
    if (last === undefined) return true;
    if (height !== last.height) return height > last.height;
    return round === last.round ? kind > last.kind : round > last.round;
  }
}
