import type { NodeId } from "@coterie/ports";
import type { Seat, Standing } from "../../gen/synod.ts";
import type { Quorums } from "../quorums.ts";
import { asksAll, charterOf, lists } from "./seat.ts";

/** Whether a folder votes under a charter. Two charters may list it, but it votes under only one. */
export function votesUnder(
  charter: string,
  acceptors: readonly NodeId[],
  id: NodeId,
  own: Pick<Seat, "mark" | "charter" | "isBound">,
): boolean {
  const isTaken = own.isBound && own.charter !== charter && lists(own.charter, acceptors, id, own.mark);
  return !isTaken && lists(charter, acceptors, id, own.mark);
}

/** The latest standing of each acceptor, and the charters that follow from them. */
export class Roll {
  readonly #acceptors: readonly NodeId[];
  readonly #quorums: Quorums;
  readonly #isReplaced: (mark: number) => boolean;
  readonly #standings: Map<NodeId, Standing> = new Map();

  constructor(
    acceptors: readonly NodeId[],
    quorums: Quorums,
    isReplaced = (_mark: number): boolean => false,
  ) {
    this.#acceptors = acceptors;
    this.#quorums = quorums;
    this.#isReplaced = isReplaced;
  }

  note(id: NodeId, standing: Standing): void {
    if (this.#acceptors.includes(id)) this.#standings.set(id, standing);
  }

  /** The marks of all acceptors, or an empty text while one is missing. */
  get heard(): string {
    return charterOf(this.#acceptors, (id) => this.#standings.get(id)?.mark);
  }

  /** Whether a value may have been chosen. */
  get hasBegun(): boolean {
    return [...this.#standings.values()].some(({ isBound }) => isBound);
  }

  /**
   * A new charter, if every acceptor was unbound after it had heard all its marks. An earlier answer would prove nothing: its
   * sender might have voted since, together with a folder that one of these marks has replaced.
   */
  get founded(): string | undefined {
    const { heard } = this;
    const all = [...this.#standings.values()];
    if (heard === "" || this.hasBegun || all.some((one) => one.heard !== heard)) return undefined;
    return all.some(({ hasAccepted }) => hasAccepted) ? heard + asksAll : heard;
  }

  /** The charter under which most acceptors vote, if they can choose a value. Nodes that have heard the same prefer the same. */
  get viable(): string | undefined {
    const { prepare, accept } = this.#quorums;
    const ranked = this.#charters
      .filter((charter) => !this.isOutdated(charter))
      .map((charter) => ({ charter, votes: this.#votersOf(charter).length }));
    const best = ranked.sort((one, other) => other.votes - one.votes)[0];
    return best && best.votes >= Math.max(prepare, accept) ? best.charter : undefined;
  }

  isUnanimous(charter: string): boolean {
    return this.#votersOf(charter).length === this.#acceptors.length;
  }

  /** Whether only a folder that has returned may vouch for this charter. Its successor may have chosen a value under another. */
  isOutdated(charter: string): boolean {
    if (!charter.split(",").some((mark) => this.#isReplaced(Number(mark)))) return false;
    const vouches = (one: Standing): boolean =>
      one.isBound && one.charter === charter && !this.#isReplaced(one.mark);
    return ![...this.#standings.values()].some(vouches) && !this.isUnanimous(charter);
  }

  /** The acceptors that have answered with a folder that has no vote. `own` is the seat of this node. */
  replaced(own: Seat): readonly NodeId[] {
    const bound = [own, ...this.#standings.values()].filter(({ isBound }) => isBound);
    const voters = bound.flatMap(({ charter }) => this.#votersOf(charter));
    return bound.length === 0 ? [] : [...this.#standings.keys()].filter((id) => !voters.includes(id)).sort();
  }

  get #charters(): string[] {
    return [...new Set([...this.#standings.values()].map(({ charter }) => charter))].sort();
  }

  #votersOf(charter: string): NodeId[] {
    return [...this.#standings]
      .filter(([id, one]) => votesUnder(charter, this.#acceptors, id, one))
      .map(([id]) => id);
  }
}
