import { votersExcept } from "@coterie/log-engine";
import type { ReplicationState } from "../replication-state.ts";

/**
 * Whether this founder must not help to elect a first leader. A voter whose host refuses this node gets no greeting, and would
 * count as down. But it may have the data that this node and another founder have lost.
 */
export function isRefusedFounder({ id, leader, log, members, options }: ReplicationState): boolean {
  const isRefusedBy = options.founding?.isRefusedBy;
  if (isRefusedBy === undefined || log.lastIndex > 0 || leader !== null) return false;
  return votersExcept(members, id).some((voter) => isRefusedBy(voter));
}
