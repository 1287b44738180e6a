import type { CommitCore } from "../core/commit-core.ts";
import type { OwnEffect } from "../core/effects.ts";
import type { DecisionLog } from "../options.ts";

/** Asks the replicated log for decisions, and passes its answers to the core. */
export class LogQuestions {
  readonly #core: CommitCore;
  readonly #touch: () => void;
  /** The questions that this node has proposed to the log of decisions. */
  readonly #deciding: Set<string> = new Set();

  constructor(core: CommitCore, touch: () => void) {
    this.#core = core;
    this.#touch = touch;
  }

  async lookUp(
    log: DecisionLog,
    { transaction, asker }: Extract<OwnEffect, { type: "look-up" }>,
  ): Promise<void> {
    try {
      const { commits } = await log.read(transaction as never, { consistency: "linearizable" });
      this.#core.decisions.lookedUp(asker, transaction, commits > 0);
      this.#touch();
    } catch {
      // The log has no majority. The node that asked will ask again.
    }
  }

  async decide(log: DecisionLog, effect: Extract<OwnEffect, { type: "decide" }>): Promise<void> {
    const { transaction, commit, ended, asker } = effect;
    // A node repeats its question while the log is slow. An entry for each repetition would keep the log from catching up.
    const question = `${asker}/${transaction}/${ended.length}`;
    if (this.#deciding.has(question)) return;
    this.#deciding.add(question);
    try {
      const holds = await log.propose({ transaction, commit, ended });
      this.#core.decisions.answered(asker, transaction, holds);
      this.#touch();
    } catch {
      // The log has no majority or is busy. The node that asked will ask again.
    } finally {
      this.#deciding.delete(question);
    }
  }
}
