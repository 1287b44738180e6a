import type { NodeId } from "@coterie/host";
import { votersExcept } from "@coterie/log-engine";
import type { Greeting, GreetingAnswer } from "../../gen/leader.ts";
import { foundersIn } from "../fingerprint.ts";
import type { LeaderBody, LeaderMessage, ReplicationState } from "../replication-state.ts";
import { longestTimeout } from "../timeouts.ts";
import {
  type ConfirmationContext,
  confirmationOf,
  isWelcomedByAll,
  type Welcome,
  type WelcomeFacts,
  waitsForFounders,
} from "./confirmation.ts";
import { type Asked, type LogEnd, lostDiskSeenBy } from "./disk-identity.ts";
import { isRefusedFounder, waitOutObstacle } from "./refused-founder.ts";
import {
  asksForReports,
  nodesToAsk,
  noteCountingVoter,
  onReport,
  reportFor,
  tryToConfirmRestored,
} from "./restored-folder.ts";

// Members introduce their folders to each other, and a member with a new folder is confirmed. See disk-identity.ts.
//
// A voter forgets the mark of a removed member, and then welcomes any folder with that id. Under an older configuration, the new
// folder would count as its former self. So a welcome names a *floor*, an entry that follows the removal. The member is confirmed
// once its log has that entry. Until then, it votes only for candidates whose logs go as far.
//
// confirmation.ts decides which welcomes count, and whether they suffice.

/**
 * A voter may not know yet that this member was removed and added again. The voter will soon learn this, so the first refusals
 * are not reported.
 */
const refusalsToReport = 5;

/** Greets every voter that has not accepted this member yet. */
export function greet(s: ReplicationState): void {
  for (const id of [...votersExcept(s.members, s.id), ...nodesToAsk(s)]) greetVoter(s, id);
}

function greetVoter(s: ReplicationState, id: NodeId): void {
  const { mark, asked: all, copies } = s.identity!;
  const asked: Asked = all.get(id) ?? {
    at: Number.NEGATIVE_INFINITY,
    refusals: 0,
    answer: undefined,
  };
  all.set(id, asked);
  const asksForReport = asksForReports(s);
  // A floor may be from a folder that has since been replaced too.
  const mayChange = lacks(s, asked.floor) || (asked.isUnsure && !s.identity!.isConfirmed);
  if (asked.answer === "welcome" && !asksForReport && !mayChange) return;
  if (s.now - asked.at < s.options.heartbeatIntervalMs) return;
  asked.at = s.now;
  const { firstMembers } = s.members.configuration;
  const restored = asksForReport ? { restored: copies!.restored!.at } : {};
  s.send(id, { $case: "greeting", value: { mark, firstMembers, ...restored } });
}

/**
 * Called when a peer's host is back. A single founder that has lost its disk listens for its group only briefly. If no other
 * member leads, the next election may come too late for that.
 */
export function greetFounder(s: ReplicationState, id: NodeId): void {
  const { firstMembers } = s.members.configuration;
  if (s.identity?.isConfirmed && (s.leader ?? id) === id && foundersIn(firstMembers) === id)
    s.send(id, { $case: "greeting", value: { mark: s.identity.mark, firstMembers } });
}

/** Repeats greetings that are due. */
export function greetAgain(s: ReplicationState): void {
  const { identity, now, options } = s;
  if (identity === null || now < identity.deadline) return;
  const { electionTimeoutMs, heartbeatIntervalMs } = options;
  identity.deadline = now + (identity.isConfirmed ? electionTimeoutMs : 2 * heartbeatIntervalMs);
  greet(s);
}

/**
 * Greets the voters whose marks this voter lacks or must verify, because their replies contain the marks. This is needed for voters that were
 * added later, and it is repeated only while the group is active.
 */
export function askForMarks(s: ReplicationState): void {
  const { identity, members } = s;
  if (identity === null || s.now < identity.askAt || !identity.isConfirmed) return;
  identity.askAt = s.now + s.options.electionTimeoutMs;
  if (members.index === 0 || !members.isVoter(s.id)) return;
  const value = { mark: identity.mark, firstMembers: members.configuration.firstMembers };
  for (const id of votersExcept(members, s.id))
    if (!identity.met.has(id) || identity.unverified?.has(id)) s.send(id, { $case: "greeting", value });
}

/**
 * Handles greetings and the replies to them. Any message shows that its sender is up, so this also greets the sender if a
 * greeting is due. Returns false for other kinds of messages.
 */
export function onGreetingMessage(
  s: ReplicationState,
  from: NodeId,
  message: LeaderMessage<{ readonly $case: string }>,
): boolean {
  const { body } = message as LeaderMessage<LeaderBody>;
  const restored = s.identity?.copies?.restored;
  if (restored && message.newborn && from !== s.id && s.members.isVoter(from))
    restored.hasMetUnconfirmed = true;
  if (body?.$case === "greeting") onGreeting(s, from, body.value);
  else if (body?.$case === "greetingAnswer") onGreetingAnswer(s, from, message, body.value);
  const { identity } = s;
  noteCountingVoter(s, from, message);
  if (identity !== null && (!identity.isIntroduced || asksForReports(s)) && from !== s.id)
    greetVoter(s, from);
  return body?.$case === "greeting" || body?.$case === "greetingAnswer";
}

function storeMark(s: ReplicationState, id: NodeId, mark: number): void {
  s.identity!.met.set(id, mark);
  s.persistence.stateChanged();
}

function onGreeting(s: ReplicationState, from: NodeId, greeting: Greeting): void {
  const { mark } = greeting;
  const { identity } = s;
  if (identity === null) return;
  // No member relies on what a learner has promised, once the configuration that makes it a learner is applied.
  const isLearner =
    s.members.index === identity.compared && s.members.learners.includes(from) && !s.members.isVoter(from);
  const known = isLearner && identity.met.get(from) !== mark ? undefined : identity.met.get(from);
  if (known === undefined) storeMark(s, from, mark);
  const own = identity.isConfirmed ? { own: identity.mark } : !isFounder(s) && { joins: true };
  const stranger = known !== undefined && known !== mark;
  const { configuration: members, index: membersIndex } = s.members;
  const report = stranger
    ? { refusedAt: identity.compared, ...(greeting.restored !== undefined && { members, membersIndex }) }
    : { ...floorFor(s), ...reportFor(s, from, greeting) };
  s.send(from, { $case: "greetingAnswer", value: { mark, stranger, ...own, ...report } });
  // A voter that has just opened the group has dropped the earlier greetings, so the next one is due at once.
  const asked = identity.asked.get(from);
  if (known === undefined && asked !== undefined && asked.answer === undefined)
    asked.at = Number.NEGATIVE_INFINITY;
}

/** Whether this member has the first members from its options. Otherwise it gets them only with a snapshot. */
function isFounder({ options, members, log }: ReplicationState): boolean {
  return (
    options.founding?.isListed || (members.voters.length > 0 && members.index === 0 && log.base.index === 0)
  );
}

function floorFor({ identity, log }: ReplicationState): Pick<GreetingAnswer, "floorIndex" | "floorTerm"> {
  const floorIndex = Math.max(identity!.compared, log.base.index);
  return identity!.compared > 0 ? { floorIndex, floorTerm: log.term(floorIndex) } : {};
}

/** Whether this member is unconfirmed, and has not stored a committed entry. */
function lacks({ identity, log, persistence }: ReplicationState, entry: LogEnd | undefined): entry is LogEnd {
  if (entry === undefined || identity!.isConfirmed) return false;
  return (
    entry.index > persistence.stable || (entry.index > log.base.index && log.term(entry.index) !== entry.term)
  );
}

function onGreetingAnswer(
  s: ReplicationState,
  from: NodeId,
  message: LeaderMessage<unknown>,
  answer: GreetingAnswer,
): void {
  const { identity } = s;
  const { mark, stranger, own } = answer;
  if (identity === null || identity.mark !== mark) return;
  onReport(s, from, message, answer);
  if (own !== undefined && (identity.unverified?.delete(from) || !identity.met.has(from)))
    storeMark(s, from, own);
  const asked = identity.asked.get(from);
  if (asked === undefined) return;
  const { floorIndex: index, floorTerm: term } = answer;
  if (!stranger) asked.floor = index === undefined || term === undefined ? undefined : { index, term };
  if (!stranger) asked.isUnsure = message.newborn && (answer.joins || !isFounder(s));
  if (asked.answer === "welcome") return;
  asked.refusals = stranger ? asked.refusals + 1 : 0;
  // A restored member asks learners too, whose marks may be outdated.
  const isRelevant = !identity.copies?.restored || s.members.isVoter(from) || from === s.leader;
  if (asked.refusals === refusalsToReport && !identity.isConfirmed && isRelevant)
    s.ask({ type: "stranger", reason: "lost-disk", to: from });
  asked.refusedAt = answer.refusedAt;
  asked.answer = stranger ? "stranger" : "welcome";
  asked.hasBegun = message.term > 0;
}

/**
 * A founder that has lost its disk receives the part of the log in which it was the only voter. It must not act on that. So an
 * only voter confirms itself only if it begins the group, or if the current leader has just removed all other voters.
 */
function mayConfirmItself({ group, leader, log, members, term, now }: ReplicationState): boolean {
  if (members.index > 0) return leader !== null && log.term(members.index) === term;
  return group === undefined || (!group.hasJoined && now >= group.listensUntil);
}

/**
 * Whether a voter knows an earlier folder of this member. A voter forgets that folder once it applies a later configuration in which
 * this member does not vote. If this member has applied one, it need not wait for that voter, which may have failed.
 */
function isRefused({ id, identity, members }: ReplicationState): boolean {
  const { asked, compared } = identity!;
  const learnerAt = members.index === compared && !members.isVoter(id) ? compared : 0;
  return lostDiskSeenBy(identity!).some((voter) => (asked.get(voter)!.refusedAt ?? learnerAt) >= learnerAt);
}

function welcomesFrom(s: ReplicationState, voters: readonly NodeId[]): Map<NodeId, Welcome> {
  const welcomes = new Map<NodeId, Welcome>();
  for (const voter of voters) {
    const asked = s.identity!.asked.get(voter);
    if (asked?.answer !== "welcome") continue;
    const { isUnsure = false, hasBegun = false, floor } = asked;
    welcomes.set(voter, { isUnsure, hasBegun, missingFloor: lacks(s, floor) ? floor : undefined });
  }
  return welcomes;
}

function confirmationContext(s: ReplicationState, facts: WelcomeFacts): ConfirmationContext {
  // A distant voter replies only once a connection has opened in each direction.
  const patientUntil = s.identity!.patientUntil + 2 * (longestTimeout(s) - s.options.electionTimeoutMs);
  const founding = { needsAllFounders: s.options.needsAllFounders ?? false, hasLeader: s.leader !== null };
  return {
    ...founding,
    hasWaited: s.now >= patientUntil,
    isRefused: isRefused(s),
    hasLog: s.log.lastIndex > 0,
    // This question may make the host contact a voter and warn, so a founder that waits anyway does not ask it.
    isRefusedFounder: !waitsForFounders(facts, founding) && isRefusedFounder(s),
  };
}

/** Confirms this member once enough voters have accepted it, and records when all of them have. */
export function tryToConfirm(s: ReplicationState): void {
  const { id, identity, members } = s;
  if (identity?.copies?.restored) return tryToConfirmRestored(s);
  if (identity === null || identity.isIntroduced) return;
  const voters = votersExcept(members, id);
  const isNew = !identity.isConfirmed;
  if (isNew) waitOutObstacle(s);
  if (isNew && voters.length === 0 && !mayConfirmItself(s)) return;
  const facts = { id, members, welcomes: welcomesFrom(s, voters) };
  const context = confirmationContext(s, facts);
  identity.floor = undefined;
  if (isNew) {
    const verdict = confirmationOf(facts, context);
    if (verdict.kind === "catchUp") identity.floor = verdict.floor;
    if (verdict.kind !== "confirm") return;
  } else if (!isWelcomedByAll(facts)) return;
  identity.isConfirmed = true;
  identity.isIntroduced = isWelcomedByAll(facts);
  identity.deadline = Number.POSITIVE_INFINITY;
  s.persistence.stateChanged();
  if (isNew) s.wakeLeader();
}
