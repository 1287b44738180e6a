import type { NodeId } from "@coterie/host";
import type { AdmissionAnswer, RemovalRequest } from "../../gen/leader.ts";
import { beginChange, changing, type Outcome } from "./admission.ts";
import { type MembershipParts, without } from "./member-changes.ts";

/** The leader's side of one call of `removeVoter`. As with `Admission`, any leader can continue the call. */
export class Removal {
  readonly #parts: MembershipParts;
  /** A quorum must respond to a later heartbeat round. Otherwise a newer leader may have added the node before the call. */
  readonly #staleRound: number;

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
    return { ...outcome, call: request.call, membersIndex, advances: 0, isMember: false };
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
    return beginChange(
      this.#parts,
      { voters, learners: without(members.configuration.learners, id) },
      request,
    );
  }
}
