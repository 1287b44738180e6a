import { errorText, type Host } from "@coterie/node-kit";
import { warnOfMachine } from "../warn.ts";

const [pauseMsMin, pauseMsMax] = [1_000, 60_000];

/** Tells errors of the state machine's `snapshot` from those of the disk. They leave the state intact, so the member tries again. */
export class SnapshotFailures {
  readonly #host: Pick<Host, "warn">;
  readonly #group: string;
  #last: { readonly error: unknown } | undefined;
  #count = 0;

  constructor(host: Pick<Host, "warn">, group: string) {
    this.#host = host;
    this.#group = group;
  }

  /** Notes that the state machine has thrown this error, and returns it. */
  note(error: unknown): unknown {
    this.#last = { error };
    return error;
  }

  async *watch(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    try {
      yield* chunks;
      this.#count = 0;
    } catch (error) {
      throw this.note(error);
    }
  }

  /** If the state machine has thrown this error, warns and returns the pause before the next attempt. */
  report(error: unknown, consequence: string): number | undefined {
    if (!this.#last || this.#last.error !== error) return undefined;
    const pauseMs = Math.min(pauseMsMin * 2 ** this.#count++, pauseMsMax);
    warnOfMachine(
      this.#host,
      `The state machine of group ${this.#group} has failed to make a snapshot, and this node tries again in ${pauseMs / 1_000} s. Until it succeeds, ${consequence}. ${errorText(error)}`,
    );
    return pauseMs;
  }
}
