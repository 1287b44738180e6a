import { withTimeLimit } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { readCount, type SignedCheckpoint } from "../../core/signatures/checkpoint.ts";
import { readSignature, signatureLine } from "../../core/signatures/note.ts";
import { witnessRequestText } from "../../core/witnesses/witness-request.ts";
import { LedgerForkedError, WitnessError } from "../../errors.ts";
import type { AskWitness, LedgerSettings, WitnessAnswer } from "../../options.ts";
import type { TiledTree } from "../merkle/tiled-tree.ts";

/** Maximum length of a response. Enough for several signatures of any kind. */
const answerLengthMax = 65_536;

interface WitnessClient {
  readonly ask: AskWitness;
  /** Number of entries in the last checkpoint that the witness has signed. */
  seen: number;
}

interface Cosignatures {
  readonly lines: string;
  /** An error for each witness that has failed to sign. */
  readonly missing: readonly Error[];
  /** Set if witnesses did not sign because they have signed more entries: the largest number of these entries. */
  readonly ahead: number | undefined;
}

/** Requests signatures of checkpoints from a ledger's witnesses. */
export class WitnessClients {
  readonly #clock: Clock;
  readonly #tree: TiledTree;
  readonly #timeoutMs: number;
  readonly #witnesses: readonly WitnessClient[];
  /** Whether other members send checkpoints of the same log, so that a witness can be ahead without a fork. */
  readonly #isShared: boolean;

  constructor(clock: Clock, tree: TiledTree, { witnesses, witnessMs }: LedgerSettings, isShared: boolean) {
    this.#isShared = isShared;
    this.#clock = clock;
    this.#tree = tree;
    this.#timeoutMs = witnessMs;
    this.#witnesses = witnesses.map((ask) => ({ ask, seen: 0 }));
  }

  /** Asks all witnesses to sign a checkpoint. Rejects with `LedgerForkedError`. */
  async sign(signed: SignedCheckpoint): Promise<Cosignatures> {
    const missing: Error[] = [];
    const results = await Promise.all(
      this.#witnesses.map((witness) =>
        this.#ask(witness, signed).catch((error: Error) => {
          if (error instanceof LedgerForkedError) throw error;
          missing.push(error);
          return "";
        }),
      ),
    );
    const lines = results.filter((result) => typeof result === "string").join("");
    const sizes = results.filter((result) => typeof result === "number");
    return { lines, missing, ahead: sizes.length > 0 ? Math.max(...sizes) : undefined };
  }

  /** Returns the witness's signature lines, or its size if it is ahead of a shared ledger's checkpoint. */
  async #ask(witness: WitnessClient, signed: SignedCheckpoint): Promise<string | number> {
    let answer = await this.#request(witness, signed);
    for (let isFirst = true; answer.status === 409 && (isFirst || this.#isShared); isFirst = false) {
      // The response contains the size of the last checkpoint that the witness signed. The first request cannot know this size.
      const seen = readCount(answer.body.trim());
      if (seen === undefined)
        throw new WitnessError("The witness replied with status 409, but without a size.");
      // Other members can only increase the size between two requests. Any other conflict would repeat forever.
      if (!isFirst && seen <= witness.seen) break;
      if (seen > signed.size && this.#isShared) return seen;
      if (seen > signed.size)
        throw new LedgerForkedError(
          `A witness has signed ${seen} entries of this log, but its folder has ${signed.size}: entries were cut off, or an old copy was restored.`,
        );
      witness.seen = seen;
      answer = await this.#request(witness, signed);
    }
    if (answer.status === 422)
      throw new LedgerForkedError(
        `A witness has signed ${witness.seen} entries of this log that differ from those in its folder: they were changed.`,
      );
    if (answer.status !== 200 || answer.body.length > answerLengthMax)
      throw new WitnessError(`A witness replied with ${answer.status}: ${answer.body.slice(0, 200).trim()}`);
    const lines = answer.body.trimEnd().split("\n").map(readSignature).map(signatureLine);
    witness.seen = signed.size;
    return lines.join("");
  }

  async #request(witness: WitnessClient, signed: SignedCheckpoint): Promise<WitnessAnswer> {
    const { hashes } = await this.#tree.consistency(witness.seen, signed.size);
    const request = witnessRequestText({ old: witness.seen, hashes, checkpoint: signed.note });
    const ask = async (signal: AbortSignal): Promise<WitnessAnswer> => {
      try {
        return await witness.ask(request, signal);
      } catch (cause) {
        throw new WitnessError(`A witness could not be reached: ${(cause as Error)?.message}`, { cause });
      }
    };
    const timedOut = (): Error => new WitnessError(`A witness did not reply within ${this.#timeoutMs} ms.`);
    return withTimeLimit(this.#clock, this.#timeoutMs, ask, timedOut);
  }
}
