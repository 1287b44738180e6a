import { votersExcept } from "@coterie/log-engine";
import type { ReplicationState } from "../replication-state.ts";
import { waitsForAllTimeouts } from "./disk-identity.ts";

const mayFound = ({ leader, log }: ReplicationState): boolean => log.lastIndex === 0 && leader === null;

const isObstructed = (s: ReplicationState): boolean =>
  mayFound(s) && s.options.founding?.hasObstacle?.() === true;

/**
 * Whether this founder must not help to elect a first leader. A node whose link with this one is refused gets no greeting, and
 * would count as down. But it may have the data that this node and another founder lack.
 */
export function isRefusedFounder(s: ReplicationState): boolean {
  if (isObstructed(s)) return true;
  const isRefusedBy = s.options.founding?.isRefusedBy;
  if (isRefusedBy === undefined || !mayFound(s)) return false;
  return votersExcept(s.members, s.id).some((voter) => isRefusedBy(voter));
}

/** An obstacle ends when the other host connects, which is before its member opens. So a founder's wait begins only then. */
export function waitOutObstacle(s: ReplicationState): void {
  if (!isObstructed(s)) return;
  const until = s.now + waitsForAllTimeouts * s.options.electionTimeoutMs;
  s.identity!.patientUntil = until;
  if (s.group) s.group.listensUntil = until;
}
