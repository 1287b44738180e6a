import { type Host, TimeoutError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { DecisionCommand } from "../core/replicated/decision-machine.ts";
import type { DecisionLog } from "../options.ts";
import { whenRestored } from "../participants/replicated/restored-warning.ts";
import type { HistoryReports } from "../replicated-log.ts";
import type { CoordinatorLog } from "./coordinator-log.ts";
import { wallOf } from "./log-identity.ts";

type Gap = Pick<DecisionCommand, "lostUntil" | "foundedAt" | "history">;

/** Tells the log of decisions that it may lack older decisions, so that it does not decide their transactions. */
export class DecisionGap {
  readonly #host: Host;
  readonly #log: DecisionLog;
  readonly #foundedAt: number;
  #lostUntil: number;
  /** The history that this member runs in, while the log's state names another or none. */
  #newHistory: string | undefined;
  #isRestored = false;
  #hasHadLeader = false;

  constructor(host: Host, log: DecisionLog, own: CoordinatorLog, voters: readonly NodeId[]) {
    this.#host = host;
    this.#log = log;
    const { identity } = own;
    const openedAt = wallOf(host);
    // Otherwise, the other voters bring this folder up to date.
    const isOnItsOwn = host.isAdopted === true || voters.join() === host.id;
    this.#foundedAt = identity.isUpgradedVoter ? 0 : openedAt;
    this.#lostUntil = isOnItsOwn && identity.upgradedAt === 0 ? identity.createdAt : 0;
    whenRestored(log, () => {
      this.#isRestored = true;
      this.#lostUntil = Math.max(this.#lostUntil, isOnItsOwn ? openedAt : wallOf(host));
      // The next start no longer knows the time. If this fails, the next question carries it.
      this.since().catch(() => {});
    });
    // After an error, the next start tries again.
    if (identity.isUpgradedVoter) this.#endUpgrade(own).catch(() => {});
  }

  /** Once the log of 1.x has a command in this format, an empty log is a new one. */
  async #endUpgrade(own: CoordinatorLog): Promise<void> {
    const isLate = (error: unknown): Promise<boolean> | true =>
      error instanceof TimeoutError || Promise.reject(error);
    while (await this.since().then(() => false, isLate));
    await own.append([{ kind: { $case: "identity", value: { ...own.identity, isUpgradedVoter: false } } }]);
  }

  get #gap(): Gap {
    return {
      foundedAt: this.#foundedAt,
      ...(this.#lostUntil > 0 && { lostUntil: this.#lostUntil }),
      ...(this.#newHistory !== undefined && { history: this.#newHistory }),
    };
  }

  /** A member knows of a copy only once the log has a leader, which this waits for. */
  async #stored(): Promise<number | undefined> {
    const { lostUntil, history } = await this.#log.read("" as never, { consistency: "linearizable" });
    const { own, isRecovered } = historyOf(this.#log);
    const newHistory = own === history ? undefined : own;
    // A state of 1.x names no history.
    const mayHaveGap = history !== undefined || isRecovered;
    // The member that has found the copy has crashed before it stored the time, or has not stored it yet.
    if (mayHaveGap && newHistory !== undefined && newHistory !== this.#newHistory && !this.#isRestored)
      this.#lostUntil = Math.max(this.#lostUntil, wallOf(this.#host));
    this.#newHistory = newHistory;
    this.#hasHadLeader = true;
    return lostUntil;
  }

  /** Returns the first start of a transaction that the log decides. */
  async since(): Promise<number> {
    const stored = await this.#stored();
    if (stored !== undefined && stored >= this.#lostUntil && this.#newHistory === undefined) return stored;
    await this.#log.propose({ transaction: "", commit: false, ended: [], participants: [], ...this.#gap });
    return (await this.#stored())!;
  }

  /** Returns the fields of a command. */
  async fieldsOf(commit: boolean): Promise<Gap> {
    if (!commit || !this.#hasHadLeader) await this.#stored();
    return this.#gap;
  }
}

/** An adoption and `beginFrom` change the history's id, and `recoverQuorum` its term. Not every replicated log reports them. */
function historyOf(log: object): { own: string | undefined; isRecovered: boolean } {
  const member: Partial<HistoryReports> = log;
  const { historyId, recoveredIn = 0 } = member.inspect?.() ?? {};
  return {
    own: historyId === undefined ? undefined : `${historyId}/${recoveredIn}`,
    isRecovered: recoveredIn > 0,
  };
}
