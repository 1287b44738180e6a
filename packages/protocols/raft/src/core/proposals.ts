import type { NodeId } from "@coterie/host";
import { EntryKind } from "@coterie/log-engine";
import type { ProposeRequest } from "../gen/leader.ts";
import { appendOwn } from "./leadership.ts";
import type { ReplicationState } from "./replication-state.ts";

/** On a leader, appends the waiting commands to the log. On a follower, forwards them to the leader. */
export function flushProposals(s: ReplicationState): void {
  if (!s.mayPropose) return;
  if (s.role === "leader")
    s.proposals.appendEach(s.term, ({ id, data }) => {
      if (!s.mayAppend) return false;
      appendOwn(s, EntryKind.COMMAND, s.id, id, data);
      return true;
    });
  else if (s.leader !== null) s.proposals.forward(s, s.leader);
}

/**
 * The leader appends commands that a follower has forwarded, each once and in order. The response names the next command that
 * the leader expects.
 */
export function onProposeRequest(
  s: ReplicationState,
  from: NodeId,
  { epoch, sequence, proposals, request, process }: ProposeRequest,
  isUnconfirmed: boolean,
): void {
  if (s.role !== "leader") return;
  const taken = s.proposals.takenFrom(from, epoch, isUnconfirmed, process);
  if (taken === undefined) return;
  for (const [i, { id, data }] of proposals.entries()) {
    if (sequence + i !== taken.next) continue;
    if (!s.mayAppend) break;
    appendOwn(s, EntryKind.COMMAND, from, id, data);
    taken.next++;
  }
  const value = { epoch, next: taken.next, request, process };
  s.send(from, { $case: "proposeResponse", value });
}
