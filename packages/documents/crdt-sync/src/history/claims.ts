import type { Credit, UserOf } from "@coterie/crdt/history";

/**
 * A server's record that it first received some operations from a user. A client can send operations under any replica id, so
 * the replica id alone never decides who wrote them.
 */
export interface Claim extends Credit {
  /** Whether the client had joined with this replica id. Otherwise it relayed the operations, usually from another tab. */
  readonly isOwn: boolean;
  readonly timeMs: number;
}

/** Finds the user who made an operation. If the claims leave a doubt, there is no user. */
export function usersFrom(claims: Iterable<Claim>): UserOf {
  const byReplica = new Map<string, Claim[]>();
  for (const claim of claims) {
    const known = byReplica.get(claim.replica);
    if (known === undefined) byReplica.set(claim.replica, [claim]);
    else known.push(claim);
  }
  for (const [replica, all] of byReplica) byReplica.set(replica, disjoint(trusted(all)));
  return (replica, operation) => {
    const ranges = byReplica.get(replica) ?? [];
    let [low, high] = [0, ranges.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ranges[middle]!.to > operation) high = middle;
      else low = middle + 1;
    }
    const found = ranges[low];
    return found !== undefined && found.from <= operation && found.user !== "" ? found.user : undefined;
  };
}

/**
 * The claims on one replica, best first. After a crash or a change of servers, a client may relay the operations of another user's
 * client. Such a claim does not count.
 */
function trusted(claims: readonly Claim[]): Claim[] {
  const owners = new Set(claims.filter(({ isOwn }) => isOwn).map(({ user }) => user));
  return claims
    .filter(({ user }) => owners.size === 0 || owners.has(user))
    .sort((a, b) => Number(b.isOwn) - Number(a.isOwn) || a.timeMs - b.timeMs || a.from - b.from);
}

/** Sorts claims by operation. Where claims overlap, the first in the list wins. */
function disjoint(claims: readonly Claim[]): Claim[] {
  let ranges: Claim[] = [];
  for (const claim of claims) {
    let { from } = claim;
    if (from >= (ranges.at(-1)?.to ?? 0)) {
      ranges.push(claim);
      continue;
    }
    const merged: Claim[] = [];
    for (const taken of ranges) {
      const to = Math.min(claim.to, taken.from);
      if (from < to) merged.push({ ...claim, from, to });
      merged.push(taken);
      from = Math.max(from, taken.to);
    }
    if (from < claim.to) merged.push({ ...claim, from });
    ranges = merged;
  }
  return ranges;
}
