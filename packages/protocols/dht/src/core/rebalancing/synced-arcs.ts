import type { NodeId } from "@coterie/ports";
import { distance, identifierBits, isUpTo } from "../identifiers.ts";
import type { Arc } from "../placement/member-placement.ts";

type Range = Pick<Arc, "after" | "upTo">;

/**
 * The arcs for which this node and all other owners have the same values. They stay in sync when other nodes join or leave. So
 * after a membership change only arcs with new owners are compared, and the cost does not depend on the number of nodes.
 */
export class SyncedArcs {
  #arcs: readonly Arc[] = [];

  /** Whether the whole arc is in sync, with the same owners. */
  has(arc: Arc): boolean {
    const around = this.#arcs.find((one) => isWithin(arc, one));
    return around !== undefined && arc.owners.every((node) => around.owners.includes(node));
  }

  replace(arcs: readonly Arc[]): void {
    this.#arcs = arcs;
  }

  /** Removes arcs of nodes that have left: they may miss writes until they return. */
  keepMembers(members: readonly NodeId[]): void {
    const present = new Set(members);
    this.#arcs = this.#arcs.filter(({ owners }) => owners.every((node) => present.has(node)));
  }
}

function isWithin(inner: Range, outer: Range): boolean {
  return isUpTo(inner.upTo, outer.after, outer.upTo) && width(inner) <= width({ ...outer, upTo: inner.upTo });
}

/** The range from an identifier to itself is the whole circle. */
function width({ after, upTo }: Range): number {
  return distance(after, upTo) || 2 ** identifierBits;
}
