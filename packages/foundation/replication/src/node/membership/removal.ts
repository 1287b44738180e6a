import type { Member } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { AdmissionAnswer, RemovalRequest } from "../../gen/leader.ts";
import { beginChange, changing, type Outcome } from "./admission.ts";
import { CatchUp } from "./catch-up.ts";
import { describeLate, neededLateVoters } from "./late-voters.ts";
import { type MembershipParts, without } from "./member-changes.ts";

/** The leader's side of one call of `removeVoter`. As with `Admission`, any leader can continue the call. */
export class Removal {
  readonly #parts: MembershipParts;
  /** A quorum must respond to a later heartbeat round. Otherwise a newer leader may have added the node before the call. */
  readonly #staleRound: number;
  readonly #catchUps: Map<NodeId, CatchUp> = new Map();
  /**
   * A quorum of the remaining voters must reach this commit index within an election timeout. After a longer wait, the writes
   * since then would be a new backlog.
   */
  #goal: { readonly index: number; readonly endsAt: number } | undefined;
  #advances = 0;

  constructor(parts: MembershipParts) {
    const { core, clock } = parts;
    this.#parts = parts;
    this.#staleRound = core.follower(core.inspection.id, clock.now()).sentRound;
  }

  step(request: RemovalRequest): AdmissionAnswer {
    const { core, clock, touch } = this.#parts;
    core.probe([], clock.now());
    const outcome = this.#next(request);
    touch();
    const membersIndex = core.inspection.members.index;
    return { ...outcome, call: request.call, membersIndex, advances: this.#advances, isMember: false };
  }

  #next(request: RemovalRequest): Outcome {
    const { core, clock } = this.#parts;
    const { id } = request;
    const { id: self, members, commitIndex } = core.inspection;
    if (members.isJoint || members.index > commitIndex) return changing;
    if (!members.all.includes(id))
      return core.follower(self, clock.now()).answeredRound > this.#staleRound
        ? { isDone: true }
        : { text: `A majority has not confirmed the leader ${self} yet.` };
    const voters = without(members.configuration.voters, id);
    if (voters.length === 0) return { refusal: "no-such-configuration", text: "It is the last voter." };
    // A voter that has just died still counts as reachable for a while.
    const isSilent = (voter: NodeId): boolean =>
      voter !== self && core.follower(voter, clock.now()).answeredRound <= this.#staleRound;
    const silent = request.force ? [] : core.reach({ voters }, clock.now()).answer.filter(isSilent);
    if (silent.length > 0)
      return { text: `${silent.join(", ")} has not answered the leader since the call.` };
    const late = request.force ? undefined : this.#awaitLate(voters);
    if (late !== undefined) return late;
    return beginChange(
      this.#parts,
      { voters, learners: without(members.configuration.learners, id) },
      request,
    );
  }

  /** Undefined unless the remaining voters could commit only after some of them have caught up. */
  #awaitLate(voters: readonly Member[]): Outcome | undefined {
    const { core, clock, timeoutFor } = this.#parts;
    const { inspection } = core;
    const { commitIndex, log, term, members } = inspection;
    const { commitQuorum } = members;
    // `beginChange` explains why voters are unreachable.
    if (!core.reach({ voters, commitQuorum }, clock.now()).isEnough) return undefined;
    // A new leader does not know the commit index yet.
    if (log.term(commitIndex) !== term) return changing;
    if (this.#goal === undefined || clock.now() > this.#goal.endsAt) {
      const timeoutMs = Math.max(...voters.map(({ id }) => timeoutFor(id)));
      this.#goal = { index: commitIndex, endsAt: clock.now() + timeoutMs };
    }
    const late = neededLateVoters(inspection, voters, commitQuorum, this.#goal.index);
    if (late.length === 0) return undefined;
    for (const id of late) {
      if (!this.#catchUps.has(id)) this.#catchUps.set(id, new CatchUp(core, id));
      if (this.#catchUps.get(id)!.hasGained(clock.now())) this.#advances++;
    }
    const state = describeLate(inspection, late, this.#goal.index);
    return { text: `${state} The removal would stop all writes until then. Wait, or pass \`force: true\`.` };
  }
}
