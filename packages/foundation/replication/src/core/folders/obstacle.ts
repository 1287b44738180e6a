import { reachedByQuorum, tally, votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { Standing } from "../../gen/leader.ts";
import type { ReplicationState } from "../replication-state.ts";
import { adoptsItself, objectionOf, ownAdoption } from "./adoption.ts";
import { promisedCharter } from "./charter.ts";
import { isUncounted } from "./counting.ts";
import { isHeir, mayStayEmpty } from "./destroyed.ts";
import { unpromised } from "./founding.ts";
import { isUnlisted } from "./own-folder.ts";
import { wantsToStandIn } from "./stand-in.ts";

// Tells the operator whom a member without a leader waits for, and the way out.

const adopt =
  "stop all nodes, call adoptFolder (or run the command adopt) for the folder of each, and start them";
const recover = "recoverQuorum (or the command recover) on the node with the latest log";

const names = (ids: readonly NodeId[]): string => ids.toSorted().join(", ");

/** Undefined if an ordinary election will do. */
export function obstacleOf(s: ReplicationState): string | undefined {
  if (s.rollCalls.undestroyed.size > 0)
    return `${s.id} has destroyed this group, but ${names([...s.rollCalls.undestroyed])} still has it. To begin again, destroy it there too. To keep it, remove ${s.id} and add it again, or call destroy with rejoins: true on ${s.id}, and open the group.`;
  if (mayStayEmpty(s))
    return `${s.id} has destroyed this group, and waits until it is added again. If the group still lists ${s.id}, call destroy with rejoins: true on ${s.id}, and open the group.`;
  if (!s.members.isVoter(s.id)) return undefined;
  const { reports } = s.rollCalls;
  const others = votersExcept(s.members, s.id);
  const withData = others.filter((id) => (reports.get(id)?.standing ?? Standing.EMPTY) !== Standing.EMPTY);
  const isObjected = Boolean(s.options.founding?.awaitedPeers?.()?.objecting.length);
  if (withData.length === 0 && !isObjected && isHeir(s, promisedCharter(s)))
    return `The group has run before, with ${names(s.options.founding!.inherited!()!.members)}, but no folder that answers has its data. Open it on those nodes, or bring one of their earlier folders back. To accept the loss and begin again, destroy the group on ${s.id} and on all of them.`;
  if (wantsToStandIn(s) && s.rollCalls.peers === "asked")
    return peers(s, `The folder of ${s.id} is a copy, and the group may have got a third voter since.`);
  const isNew = s.log.lastIndex === 0 && withData.length === 0;
  if (isNew && s.options.needsAllFounders !== false && !(s.charter?.isOpen && s.charter.isPromised))
    return founding(s, others);
  if (s.folder.isAdopted && isUnlisted(s)) return adoption(s, others);
  if (adoptsItself(s))
    return peers(s, `The folder of ${s.id} is a copy, and the group may have got further members since.`);
  return election(s, others, withData);
}

function founding(s: ReplicationState, others: readonly NodeId[]): string | undefined {
  const differing = others.filter((id) => s.disagreeing.has(id));
  if (differing.length > 0)
    return `The group cannot begin, because ${names(differing)} has other voters, or another witness or quorum. Give all founders the same options.`;
  const charter = promisedCharter(s);
  const awaited = charter ? unpromised(s, charter) : others.filter((id) => !s.rollCalls.reports.has(id));
  const rivals = awaited.filter((id) => s.rollCalls.reports.get(id)?.charter);
  if (rivals.length > 0)
    return `The group cannot begin, because a folder was lost while it began, and ${names(rivals)} knows other folders than ${s.id}. To go on, ${adopt}.`;
  if (awaited.length === 0) return peers(s, "A new group waits until all peers have answered.");
  return `A new group waits until all voters have opened it, because one of them may have its data. There is no answer from ${names(awaited)}: start those nodes, and check their addresses. Only if the group has never run, needsAllFounders: false lets a majority begin it.`;
}

function peers(s: ReplicationState, why: string): string | undefined {
  const { silent = [], objecting = [] } = s.options.founding?.awaitedPeers?.() ?? {};
  if (objecting.length > 0 && s.log.lastIndex > 0)
    return `${why} Wait for the leader that ${names(objecting)} may have. If no other node has this group's data, stop ${s.id}, and call adoptFolder for its folder.`;
  if (objecting.length > 0)
    return `${names(objecting)} has this group already, so ${s.id} does not begin it again. Open the group there, and wait for its leader. If most of its folders are lost, use ${recover}.`;
  if (silent.length === 0) return undefined;
  const choice = s.log.lastIndex > 0 ? "call adoptFolder" : "pass needsAllFounders: false";
  return `${why} There is no answer from ${names(silent)}: start those nodes, or remove them from the host's peers. If you are sure that they do not have the group, ${choice}.`;
}

function adoption(s: ReplicationState, others: readonly NodeId[]): string {
  const advice = {
    silent: "does not answer: start it, with an adopted or empty folder",
    "not-adopted": "is not adopted: stop it, and call adoptFolder for its folder",
    "other-history": "is a copy from another history: start it with an empty folder",
    "later-log":
      "has a later log, and begins the adoption: see what it waits for. If it has left the voters, empty it",
  };
  const charter = ownAdoption(s) ?? promisedCharter(s);
  const reasons = others.flatMap((id) => {
    const objection = objectionOf(s, id);
    return objection === undefined || (charter && objection !== "silent")
      ? []
      : `${id} ${advice[objection]}.`;
  });
  const rest = `It has begun, but has not reached all of ${names(others)}. Empty any folder from before the last change of voters. If one has lost its folder since, ${adopt}.`;
  return `The folder of ${s.id} is adopted, and the adoption needs all voters. ${reasons.join(" ") || rest}`;
}

function election(s: ReplicationState, others: NodeId[], withData: readonly NodeId[]): string | undefined {
  const voters = [s.id, ...others];
  const standingOf = (id: NodeId): Standing | undefined => s.rollCalls.reports.get(id)?.standing;
  // An empty log does not know the marks, so it goes by the reports.
  const lacksVote = (id: NodeId): boolean =>
    id === s.id || s.log.lastIndex > 0 || s.charter?.isOpen
      ? isUncounted(s, id)
      : (standingOf(id) ?? Standing.IN_USE) !== Standing.IN_USE;
  const unlisted = voters.filter(lacksVote);
  if (unlisted.length === 0) return undefined;
  const why = `The folder of ${names(unlisted)} is new or a copy, and has no vote until a leader gives it back.`;
  const refusals = new Map(unlisted.map((id) => [id, false]));
  const canCommit = reachedByQuorum(s.members, (id) => Number(!refusals.has(id))) > 0;
  if (!canCommit || tally(s.members, refusals) === "lost")
    return `${why} The other voters are too few for that. Put the original folders back. Or accept the loss of what all folders lack: ${adopt}. Or use ${recover}. If you have destroyed the group, destroy it on all voters instead.`;
  const listed = voters.filter((id) => !unlisted.includes(id));
  const silent = listed.filter((id) => id !== s.id && !s.heard.has(id) && !withData.includes(id));
  return `${why} ${names(listed)} must elect that leader${silent.length > 0 ? `, but there is no answer from ${names(silent)}` : ""}. Start them. If their folders are lost too, use ${recover}.${s.folder.isCopy ? " If they are adopted, call adoptFolder for this folder too." : ""}`;
}
