import type { CommitCore } from "../core/commit-core.ts";
import type { OwnEffect } from "../core/effects.ts";
import type { DecisionLog } from "../options.ts";
import type { DecisionGap } from "./decision-gap.ts";

/** Asks the replicated log for decisions, and passes its answers to the core. */
export class LogQuestions {
  readonly #core: CommitCore;
  readonly #gap: DecisionGap | undefined;
  readonly #touch: () => void;
  /** The questions that this node has proposed to the log of decisions. */
  readonly #deciding: Set<string> = new Set();

  constructor(core: CommitCore, gap: DecisionGap | undefined, touch: () => void) {
    this.#core = core;
    this.#gap = gap;
    this.#touch = touch;
  }

  async lookUp(
    log: DecisionLog,
    { transaction, asker }: Extract<OwnEffect, { type: "look-up" }>,
  ): Promise<void> {
    try {
      this.#core.decisions.lookedUp(asker, transaction, await knows(log, transaction));
      this.#touch();
    } catch {
      // The log has no majority. The node that asked will ask again.
    }
  }

  async tellAge({ transaction, asker }: Extract<OwnEffect, { type: "tell-age" }>): Promise<void> {
    // One answer serves all transactions of a coordinator.
    if (this.#deciding.has(asker)) return;
    this.#deciding.add(asker);
    try {
      this.#core.decisions.tellAge(asker, transaction, await this.#gap!.since());
      this.#touch();
    } catch {
      // The log has no majority. The node that asked will ask again.
    } finally {
      this.#deciding.delete(asker);
    }
  }

  async decide(log: DecisionLog, effect: Extract<OwnEffect, { type: "decide" }>): Promise<void> {
    const { transaction, commit, ended, participants, asker, registration } = effect;
    // A node repeats its question while the log is slow. An entry for each repetition would keep the log from catching up.
    const question = `${asker}/${transaction}/${ended.length}`;
    if (this.#deciding.has(question)) return;
    this.#deciding.add(question);
    try {
      const { decisions } = this.#core;
      if (registration === undefined || (await knows(log, registration)) || (await knows(log, transaction))) {
        const command = { transaction, commit, ended, participants, ...(await this.#gap?.fieldsOf(commit)) };
        const decision = await log.propose(command);
        decisions.answered(asker, transaction, decision, commit);
        // If the coordinator's clock is behind, the log would refuse its next transactions too.
        if (commit && decision === null) void this.tellAge({ type: "tell-age", transaction, asker });
      } else decisions.lookedUp(asker, transaction, false);
      this.#touch();
    } catch {
      // The log has no majority or is busy. The node that asked will ask again.
    } finally {
      this.#deciding.delete(question);
    }
  }
}

/** Whether the log has a decision or a registration with this id. */
async function knows(log: DecisionLog, id: string): Promise<boolean> {
  const { commits, aborts } = await log.read(id as never, { consistency: "linearizable" });
  return commits + aborts > 0;
}
