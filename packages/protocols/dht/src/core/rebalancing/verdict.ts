/** What a node knows about one of its entries after a comparison with an owner. */
export interface EntryFacts {
  /** The peer's version, compared with this node's. */
  readonly theirs: "none" | "earlier" | "same" | "later";
  readonly isOwned: boolean;
  readonly isStale: boolean;
  /** Whether the table has `merge` or `siblings`. */
  readonly merges: boolean;
  /** This node is stale, and the peer would have the entry unless it was deleted. */
  readonly isWitness: boolean;
  /** The peer's version is so much later that the tombstone of a deletion in between may have been dropped. */
  readonly isOutdated: boolean;
  /** The entry is a tombstone that the peer would not store. */
  readonly isDroppable: boolean;
}

/** `deleted` and `outdated` entries are discarded once all comparisons have ended. The peer gets what remains. */
export function verdictOn(facts: EntryFacts): "keep" | "give" | "deleted" | "outdated" {
  const { theirs, isWitness, merges } = facts;
  if (theirs === "none") return isWitness ? "deleted" : facts.isDroppable ? "keep" : "give";
  if (merges && isWitness && facts.isOutdated) return "outdated";
  // An earlier version may have a concurrent write. An owner merges the later one into it, but a former owner will drop it.
  const givesEarlier = merges && !facts.isOwned && !facts.isStale;
  return theirs === "earlier" || (theirs === "later" && givesEarlier) ? "give" : "keep";
}
