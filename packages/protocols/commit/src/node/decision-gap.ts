import type { Host, NodeId } from "@coterie/host";
import type { DecisionCommand } from "../core/replicated/decision-machine.ts";
import type { Identity } from "../gen/commit.ts";
import type { DecisionLog } from "../options.ts";
import { whenRestored } from "../participants/replicated/restored-warning.ts";
import { wallOf } from "./log-identity.ts";

type Times = Pick<DecisionCommand, "lostUntil" | "foundedAt">;

/** Tells the log of decisions that it may lack older decisions, so that it does not decide their transactions. */
export class DecisionGap {
  readonly #log: DecisionLog;
  readonly #foundedAt: number;
  #lostUntil: number;
  #hasHadLeader = false;

  constructor(host: Host, log: DecisionLog, identity: Identity, voters: readonly NodeId[]) {
    this.#log = log;
    const openedAt = wallOf(host);
    // Otherwise, the other voters bring this folder up to date.
    const isOnItsOwn = host.isAdopted === true || voters.join() === host.id;
    this.#foundedAt = identity.upgradedAt === 0 ? identity.createdAt : 0;
    this.#lostUntil = isOnItsOwn ? this.#foundedAt : 0;
    whenRestored(log, () => {
      this.#lostUntil = Math.max(this.#lostUntil, openedAt);
      // The next start no longer reports the copy. If this command fails, the next question carries the time.
      this.#store().catch(() => {});
    });
  }

  async #store(): Promise<void> {
    await this.#log.propose({ transaction: "", commit: false, ended: [], participants: [], ...this.#times });
  }

  get #times(): Times {
    return { ...(this.#lostUntil > 0 && { lostUntil: this.#lostUntil }), foundedAt: this.#foundedAt };
  }

  /** A member knows of a copy only once the log has a leader, which this waits for. */
  async #stored(): Promise<number | undefined> {
    const { lostUntil } = await this.#log.read("" as never, { consistency: "linearizable" });
    this.#hasHadLeader = true;
    return lostUntil;
  }

  /** Returns the first start of a transaction that the log decides. */
  async since(): Promise<number> {
    const stored = await this.#stored();
    if (stored !== undefined && stored >= this.#lostUntil) return stored;
    await this.#store();
    return (await this.#stored())!;
  }

  /** Returns the fields of a command. */
  async fieldsOf(commit: boolean): Promise<Times> {
    if (!commit || !this.#hasHadLeader) await this.#stored();
    return this.#times;
  }
}
