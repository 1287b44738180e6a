import type { Membership } from "@coterie/gossip";
import type { NodeId } from "@coterie/ports";
import type { DecisionLog } from "../node/members/decision-log.ts";

/** A voter that has stopped cleanly, or that this node has not met yet, may only be restarting. */
const restartMs = 20_000;

/** Logs once when a voter no longer answers, and once when it is back. */
export class VoterLog {
  readonly #membership: Membership;
  readonly #log: DecisionLog;
  readonly #away: Map<NodeId, number | "logged"> = new Map();

  constructor(membership: Membership, log: DecisionLog) {
    this.#membership = membership;
    this.#log = log;
  }

  check(voters: readonly NodeId[], now: number): void {
    for (const id of this.#away.keys()) if (!voters.includes(id)) this.#away.delete(id);
    for (const id of voters) {
      const [state, since] = [this.#membership.member(id)?.state, this.#away.get(id) ?? now];
      if (state === "alive") {
        if (since === "logged") this.#log.writeHere(`The voter ${id} answers again.`, false);
        this.#away.delete(id);
      } else if (since !== "logged") {
        const isDue = state === "failed" || now - since >= restartMs;
        this.#away.set(id, isDue ? "logged" : since);
        const text = `The voter ${id} does not answer. Check its process and its network.`;
        if (isDue) this.#log.writeHere(text, true, { kind: "voter-down" });
      }
    }
  }
}
