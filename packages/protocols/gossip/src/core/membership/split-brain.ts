import { refuseAsync, refuseUnknown, syncResult } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { OptionError } from "../../errors.ts";

/** One node's view of a cluster in which some members are unreachable. */
export interface SplitView {
  readonly self: NodeId;
  /** Members that this node can reach, including itself. */
  readonly reachable: readonly NodeId[];
  readonly unreachable: readonly NodeId[];
}

/** Whether this node's side survives or shuts down. The same rule gives the opposite result on the other side. */
export type Decision = "survive" | "down";

/**
 * Decides what to do after a network partition. Call it once the view has been stable for some suspicion timeouts, with the
 * same resolver on every node. It is a pure function. If an external lease decides, use `leaseMajority`.
 */
export type SplitBrainResolver = (view: SplitView) => Decision;

/** The side with at least `quorum` members survives. If `quorum` is more than half of all members, at most one side does. */
export function staticQuorum(quorum: number): SplitBrainResolver {
  return ({ reachable }) => (reachable.length >= quorum ? "survive" : "down");
}

function checkSize(call: string, size: number): void {
  if (!Number.isSafeInteger(size) || size < 1)
    throw new OptionError(
      `size must be the number of members in the whole cluster, as in ${call}. A restarted node cannot count the members that it does not reach.`,
    );
}

/** The number of members that the view lacks, because this node has forgotten them or has not met them since its start. */
function unknownOf({ reachable, unreachable }: SplitView, size: number): number {
  return Math.max(0, size - reachable.length - unreachable.length);
}

/**
 * The side with more than half of the members survives. `size` is the number of members in the whole cluster. If the view has
 * fewer, the others count as unreachable. A side with exactly half survives if it knows all members and has the lowest node id.
 * Throws `OptionError`.
 */
export function keepMajority(size: number): SplitBrainResolver {
  checkSize("keepMajority(5)", size);
  return (view) => {
    const { reachable, unreachable } = view;
    const unknown = unknownOf(view, size);
    const surplus = reachable.length - unreachable.length - unknown;
    if (surplus !== 0 || unknown > 0) return surplus > 0 ? "survive" : "down";
    const [first] = [...reachable, ...unreachable].sort();
    return reachable.some((id) => id === first) ? "survive" : "down";
  };
}

/**
 * The side with the oldest member survives, however small. `ages` returns when a member joined, and must return the same on all
 * nodes. Ties go to the lowest id. With `downIfAlone`, the oldest member shuts down if it is alone, so that one isolated
 * machine does not take down the others. But if the cluster splits in three, both other sides then survive: pass `false` if
 * that can happen.
 *
 * `size` is the number of members in the whole cluster. If the view has fewer, the oldest member may be among the others, so
 * the side shuts down. With `downIfAlone`, a side of several members survives if it lacks only one. Throws `OptionError`.
 */
export function keepOldest(
  size: number,
  ages: (id: NodeId) => number,
  options: { readonly downIfAlone?: boolean | undefined } = {},
): SplitBrainResolver {
  checkSize("keepOldest(5, ages)", size);
  refuseUnknown("keepOldest", options, ["downIfAlone"], OptionError);
  const { downIfAlone = true } = options;
  refuseAsync("ages", ages, OptionError);
  return (view) => {
    const { reachable, unreachable } = view;
    if (unknownOf(view, size) > 0)
      return downIfAlone && reachable.length > 1 && reachable.length === size - 1 ? "survive" : "down";
    const ageOf = (id: NodeId): number => {
      const age = syncResult("ages", ages(id), OptionError);
      // Without an order, each side would find another oldest member.
      if (unreachable.length > 0 && (age === undefined || Number.isNaN(age)))
        throw new OptionError(`ages must return when a member joined, but returns ${age} for "${id}".`);
      return age;
    };
    const older = (a: NodeId, b: NodeId): NodeId =>
      ageOf(a) < ageOf(b) || (ageOf(a) === ageOf(b) && a < b) ? a : b;
    const oldest = [...reachable, ...unreachable].reduce(older);
    const mine = reachable.includes(oldest);
    const alone = (mine ? reachable : unreachable).length === 1;
    const together = reachable.length + unreachable.length > 1;
    if (downIfAlone && alone && together) return mine ? "down" : "survive";
    return mine ? "survive" : "down";
  };
}

/**
 * The side that holds a lease survives. `holdsLease` returns whether a member of this side holds it, in a store that grants it to
 * one member at a time. `leaseDelayMs` returns how long to wait before requesting it. Request it before you call the resolver:
 * a promise from `holdsLease` causes an `OptionError`.
 */
export function leaseMajority(holdsLease: (side: readonly NodeId[]) => boolean): SplitBrainResolver {
  refuseAsync("holdsLease", holdsLease, OptionError);
  return ({ reachable }) =>
    syncResult("holdsLease", holdsLease(reachable), OptionError) ? "survive" : "down";
}

/** How long a side should wait before it requests the lease. The majority does not wait. */
export function leaseDelayMs(view: SplitView, minorityDelayMs: number): number {
  // The lease decides, so the known members are enough to choose a delay.
  return keepMajority(1)(view) === "survive" ? 0 : minorityDelayMs;
}
