import type { Ending } from "../core/outcome.ts";
import type { Protocol } from "../core/two-phase/open-transaction.ts";

/** Counts the transactions of a coordinator by their outcome, and by the protocol that has run for them. Also counts damage. */
export class Totals {
  readonly metrics: Record<`${"committed" | "aborted" | "damage" | Protocol}_total`, number> = {
    committed_total: 0,
    aborted_total: 0,
    one_phase_total: 0,
    two_phase_total: 0,
    three_phase_total: 0,
    paxos_total: 0,
    replicated_total: 0,
    damage_total: 0,
  };

  count(what: Ending["status"] | "damage" | Protocol | undefined): void {
    if (what !== undefined && what !== "in-doubt") this.metrics[`${what}_total`]++;
  }
}
