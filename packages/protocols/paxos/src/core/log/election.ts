import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { becomeFollower, countVotes, leaderIsAlive, mayCampaign } from "@coterie/replication/internal";
import type { Polled } from "../../gen/paxos.ts";
import { prepare } from "./prepare.ts";
import type { State } from "./state.ts";

// Any member that reaches a quorum without a leader can lead. The length of its log does not matter, because phase 1 supplies
// the missing entries. So a group can elect a leader as long as one member is connected to a quorum.

/** After an election timeout, asks whether other members hear from a leader, before a new ballot disturbs them. */
export function poll(s: State): void {
  s.quiescence.attempts++;
  becomeFollower(s, s.term, null);
  if (!mayCampaign(s)) return;
  s.role = "pre-candidate";
  s.votes.set(s.id, true);
  if (countVotes(s) === "won") return prepare(s, false);
  const { firstMembers } = s.members.configuration;
  for (const peer of votersExcept(s.members, s.id)) s.send(peer, { $case: "poll", value: { firstMembers } });
}

export function onPoll(s: State, from: NodeId): void {
  s.send(from, { $case: "polled", value: { free: !leaderIsAlive(s) } });
}

/** The response also contains the latest ballot that the voter knows. The next ballot must be higher. */
export function onPolled(s: State, from: NodeId, term: number, { free }: Polled): void {
  s.seen = Math.max(s.seen, term);
  if (s.role !== "pre-candidate" || s.votes.has(from)) return;
  s.votes.set(from, free);
  const outcome = countVotes(s);
  if (outcome === "lost") becomeFollower(s, s.term, null);
  else if (outcome === "won") prepare(s, false);
}
