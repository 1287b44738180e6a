import { EntryKind } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ProposeRequest } from "../../gen/leader.ts";
import { appendOwn } from "../leadership.ts";
import type { ReplicationState } from "../replication-state.ts";
import { Proposals } from "./pending-proposals.ts";

/** On a leader, appends the waiting commands to the log. On a follower, forwards them to the leader. */
export function flushProposals(s: ReplicationState): void {
  if (!s.mayPropose || Proposals.awaitsEarlierTerm(s.proposals, s.term)) return;
  if (s.role === "leader")
    s.proposals.appendEach(s.term, ({ id, data, version }) => {
      if (!s.mayAppend || s.held) return false;
      appendOwn(s, EntryKind.COMMAND, s.id, id, data, version);
      return true;
    });
  else if (s.leader !== null && s.intake?.forwards !== false && !mayGetFirstSnapshot(s))
    s.proposals.forward(s, s.leader);
}

/** That snapshot could include a forwarded command, whose result would then be unknown. */
function mayGetFirstSnapshot(s: ReplicationState): boolean {
  return s.options.founding !== undefined && s.log.lastIndex === 0;
}

/**
 * The leader appends commands that a follower has forwarded, each once and in order. The response names the next command that
 * the leader expects.
 */
export function onProposeRequest(s: ReplicationState, from: NodeId, message: ProposeRequest): void {
  if (s.role !== "leader" || s.refusesForwarded) return;
  if (s.held) return void s.held.requests.push([s.term, from, message]);
  const { epoch, sequence, proposals, request, process } = message;
  const taken = s.proposals.takenFrom(from, process);
  for (const [i, { id, data, version }] of proposals.entries()) {
    if (sequence + i !== taken.next) continue;
    if (s.intake?.appends === false) {
      s.turnedAway ??= new Map();
      s.turnedAway.set(from, [s.term, from, message]);
    }
    if (!s.mayAppend) break;
    appendOwn(s, EntryKind.COMMAND, from, id, data, version);
    taken.next++;
  }
  const value = { epoch, next: taken.next, request, process };
  s.send(from, { $case: "proposeResponse", value });
}

/** Handles the refused requests again, because their senders would wait for a timeout. */
export function takeTurnedAway(s: ReplicationState): void {
  const requests = s.turnedAway?.values() ?? [];
  s.turnedAway = undefined;
  for (const [term, ...request] of requests) if (term === s.term) onProposeRequest(s, ...request);
}

/** A leader appends no command until `releaseProposals`. To followers, this looks like a slow network. */
export function holdProposals(s: ReplicationState): void {
  s.held ??= { count: 0, requests: [] };
  s.held.count++;
}

export function releaseProposals(s: ReplicationState): void {
  const { requests } = s.held!;
  if (--s.held!.count > 0) return;
  s.held = undefined;
  for (const [term, ...request] of requests) if (term === s.term) onProposeRequest(s, ...request);
}
