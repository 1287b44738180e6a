import { type Clock, withTimeLimit } from "@coterie/node-kit";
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

/** Requests signatures of checkpoints from a ledger's witnesses. */
export class WitnessClients {
  readonly #clock: Clock;
  readonly #tree: TiledTree;
  readonly #timeoutMs: number;
  readonly #witnesses: readonly WitnessClient[];

  constructor(clock: Clock, tree: TiledTree, { witnesses, witnessMs }: LedgerSettings) {
    this.#clock = clock;
    this.#tree = tree;
    this.#timeoutMs = witnessMs;
    this.#witnesses = witnesses.map((ask) => ({ ask, seen: 0 }));
  }

  /** Returns the signatures, and an error for each witness that did not sign. Rejects with `LedgerForkedError`. */
  async sign(
    signed: SignedCheckpoint,
  ): Promise<{ readonly lines: string; readonly missing: readonly Error[] }> {
    const missing: Error[] = [];
    const lines = await Promise.all(
      this.#witnesses.map((witness) =>
        this.#ask(witness, signed).catch((error: Error) => {
          if (error instanceof LedgerForkedError) throw error;
          missing.push(error);
          return "";
        }),
      ),
    );
    return { lines: lines.join(""), missing };
  }

  async #ask(witness: WitnessClient, signed: SignedCheckpoint): Promise<string> {
    let answer = await this.#request(witness, signed);
    if (answer.status === 409) {
      // The response contains the size of the last checkpoint that the witness signed. The first request cannot know this size.
      const seen = readCount(answer.body.trim());
      if (seen === undefined)
        throw new WitnessError("The witness replied with status 409, but without a size.");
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
