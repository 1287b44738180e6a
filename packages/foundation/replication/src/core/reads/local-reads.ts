import type { ReplicationState } from "../replication-state.ts";

/**
 * Returns a time on this node's clock. The state at `applied` includes everything that was committed on any node before that
 * time. A leader learns the time from confirmed heartbeat rounds, a follower from the stamps that the leader returns.
 */
export function freshAt(s: ReplicationState, applied: number): number {
  const leads = s.role === "leader" && s.commit >= s.termStart && s.commit <= applied;
  return Math.max(s.freshness.at(applied), leads ? s.reads.lease.confirmedAt : Number.NEGATIVE_INFINITY);
}

/** With `leasesOnDemand`, a leader keeps its lease for this many election timeouts after a lease read. */
const leaseWantedTimeouts = 10;

/** The index up to which this leader may read at once by its lease; undefined without a lease. */
export function leaseIndex(s: ReplicationState): number | undefined {
  const { electionTimeoutMs, clockDriftMax, leaseReads } = s.options;
  if (leaseReads && s.options.leasesOnDemand)
    s.reads.lease.wantedUntil = s.now + leaseWantedTimeouts * electionTimeoutMs;
  const leads = leaseReads && s.role === "leader" && s.commit >= s.termStart;
  return leads && s.now < s.reads.lease.until(electionTimeoutMs, clockDriftMax) ? s.commit : undefined;
}
