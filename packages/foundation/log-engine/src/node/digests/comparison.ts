import type { NodeId } from "@coterie/ports";
import { digestsAgree } from "@coterie/state-machine/internal";
import type { Digest } from "../../gen/log.ts";

/** What the known digests of one entry say about this member's state. */
export interface Verdict {
  /**
   * `right`: most voters have this state. `wrong`: most have one other state. `split`: all voters have reported, and no state has
   * a majority. `open`: further reports will tell.
   */
  readonly type: "right" | "wrong" | "split" | "open";
  /** The other members that have this member's state, and those that have another. */
  readonly equal: readonly NodeId[];
  readonly differing: readonly NodeId[];
  /** The members with another state that may still change their own, because a query may be the cause. They count for neither side. */
  readonly unsure: readonly NodeId[];
  /** For `wrong`: the voters with the majority's state. */
  readonly majority?: readonly NodeId[];
}

/** Whether a digest would show any difference. */
export const isComplete = ({ isWhole, skipsObjects }: Digest): boolean => isWhole && !skipsObjects;

/** Whether its member will not blame a difference on a query. */
const isSure = ({ followsQuery, yields }: Digest): boolean => !followsQuery && !yields;

const keptMax = 8;

/** The latest digests of each member, including this one. */
export class Comparison {
  readonly #id: NodeId;
  readonly #latest: Map<NodeId, Digest[]> = new Map();

  constructor(id: NodeId) {
    this.#id = id;
  }

  /** Returns false if this is no news. */
  add(member: NodeId, digest: Digest): boolean {
    const known = this.find(member, digest);
    const others = (this.#latest.get(member) ?? []).filter((one) => one !== known);
    this.#latest.set(member, [digest, ...others].sort((a, b) => b.index - a.index).slice(0, keptMax));
    if (known === undefined || known.followsQuery !== digest.followsQuery) return true;
    return isSure(known) !== isSure(digest) || !digestsAgree(known, digest);
  }

  /** A member's digests, the latest first. */
  allOf(member: NodeId): readonly Digest[] {
    return this.#latest.get(member) ?? [];
  }

  /** That member's digest that can be compared with this one. */
  find(member: NodeId, { index, scheme }: Digest): Digest | undefined {
    return this.#latest.get(member)?.find((one) => one.index === index && one.scheme === scheme);
  }

  keepOnly(members: readonly NodeId[]): void {
    for (const id of this.#latest.keys()) if (!members.includes(id)) this.#latest.delete(id);
  }

  /** `voters`: those that have a state. */
  judge(own: Digest, voters: readonly NodeId[]): Verdict {
    const reports = new Map([[this.#id, own]]);
    for (const id of this.#latest.keys()) {
      const digest = id === this.#id ? undefined : this.find(id, own);
      if (digest) reports.set(id, digest);
    }
    const counting = [...reports.values()].filter((one) => one === own || isSure(one));
    const unsure = [...reports.keys()].filter(
      (id) => !counting.some((one) => digestsAgree(one, reports.get(id)!)),
    );
    for (const id of unsure) reports.delete(id);
    // Only this member's own digest tells whether it has written a new field too early.
    const agree = (one: Digest, other: Digest): boolean =>
      other === own ? digestsAgree(own, one) : digestsAgree(one, other);
    const holdersOf = (digest: Digest): NodeId[] =>
      [...reports.keys()].filter((id) => agree(digest, reports.get(id)!));
    const votersOf = (digest: Digest): NodeId[] => holdersOf(digest).filter((id) => voters.includes(id));
    const isMost = (ids: readonly NodeId[]): boolean => 2 * ids.length > voters.length;
    const equal = holdersOf(own).slice(1);
    const differing = [...reports.keys()].slice(1).filter((id) => !equal.includes(id));
    if (isMost(votersOf(own))) return { type: "right", equal, differing, unsure };
    const majority = differing.map((id) => votersOf(reports.get(id)!)).find(isMost);
    if (majority) return { type: "wrong", equal, differing, unsure, majority };
    return { type: voters.every((id) => reports.has(id)) ? "split" : "open", equal, differing, unsure };
  }
}
