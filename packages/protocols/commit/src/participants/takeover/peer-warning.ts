import type { Host } from "@coterie/node-kit";
import type { ParticipantHost } from "../participant.ts";
import type { PeerBranch } from "./takeover.ts";

const longMs = 10_000;
const repeatMs = 600_000;

/** Warns of a known peer's branch that stays prepared. Its node may be dead, and so cannot warn of it. */
export class PeerWarning {
  #firstSeen: ReadonlyMap<string, number> = new Map();
  #warnedAt = Number.NEGATIVE_INFINITY;

  /** Takes the result of a search. Returns whether another search should follow soon. */
  saw(
    host: ParticipantHost & Partial<Pick<Host, "transport">>,
    participant: string,
    found: readonly PeerBranch[],
  ): boolean {
    const now = host.clock.now();
    const known = found.filter(({ owner }) => host.transport?.link?.(owner) !== undefined);
    const before = this.#firstSeen;
    this.#firstSeen = new Map(known.map(({ transaction: id }) => [id, before.get(id) ?? now]));
    if (now < this.#warnedAt + repeatMs) return false;
    const stuck = known.find(({ transaction }) => now - this.#firstSeen.get(transaction)! >= longMs);
    if (stuck === undefined) return known.length > 0;
    this.#warnedAt = now;
    host.warn(
      `Transaction ${stuck.transaction} of node ${stuck.owner} has stayed prepared in ${participant} for over ${longMs / 1_000} s, and holds its locks. If that node is down, start it with its folder. If it runs, check that it reaches ${participant}, and read its warnings. Other nodes finish a transaction only if it has no key, with termination: "replicated" and the option deployment, and while a majority of the voters runs.`,
      { peer: stuck.owner },
    );
    return false;
  }
}
