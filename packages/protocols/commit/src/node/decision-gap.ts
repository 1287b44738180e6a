import type { Host, NodeId } from "@coterie/host";
import type { Identity } from "../gen/commit.ts";
import type { DecisionLog } from "../options.ts";
import { whenRestored } from "../participants/replicated/restored-warning.ts";
import { wallOf } from "./log-identity.ts";

/** Tells the log of decisions that it may lack older decisions, so that it does not abort their transactions. */
export class DecisionGap {
  readonly #log: DecisionLog;
  #lostUntil: number;

  constructor(host: Host, log: DecisionLog, identity: Identity, voters: readonly NodeId[]) {
    this.#log = log;
    const openedAt = wallOf(host);
    // Otherwise, the other voters bring this folder up to date.
    const isOnItsOwn = host.isAdopted === true || voters.join() === host.id;
    this.#lostUntil = isOnItsOwn && identity.upgradedAt === 0 ? identity.createdAt : 0;
    whenRestored(log, () => {
      this.#lostUntil = Math.max(this.#lostUntil, openedAt);
      // The next start no longer reports the copy. If this command fails, the next question carries the time.
      const command = {
        transaction: "",
        commit: false,
        ended: [],
        participants: [],
        lostUntil: this.#lostUntil,
      };
      log.propose(command).catch(() => {});
    });
  }

  /** Returns the fields of a command. A member knows of a copy only once the log has a leader, so an abort waits for that. */
  async fieldsOf(commit: boolean): Promise<{ readonly lostUntil?: number }> {
    if (!commit) await this.#log.read(null, { consistency: "linearizable" });
    return this.#lostUntil > 0 ? { lostUntil: this.#lostUntil } : {};
  }
}
