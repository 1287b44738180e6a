import type { Member } from "@coterie/log-engine";
import type { WantedMembers } from "../../core/membership/membership-changes.ts";
import type { AdmissionAnswer, AdmissionRequest } from "../../gen/leader.ts";
import { CatchUp } from "./catch-up.ts";
import { describeReach, type MembershipParts, without } from "./member-changes.ts";

export type Outcome = Pick<AdmissionAnswer, "isDone" | "refusal" | "text" | "failure">;

export const changing: Outcome = { text: "A change of members is not complete yet." };

/**
 * The leader's side of one call of `addVoter`. Each request takes the next step that the current members allow. So any leader can
 * continue the call, calls do not disturb each other, and nothing more happens once the caller stops asking.
 */
export class Admission {
  readonly #parts: MembershipParts;
  readonly #catchUp: CatchUp;
  /** Responses up to this heartbeat round may come from a disk that the node had lost before the call. */
  readonly #staleRound: number;
  readonly #since: number;
  #advances = 0;
  /** Otherwise two calls with different addresses would overwrite each other for ever. */
  #hasStoredAddress = false;
  /** A late request of a finished call must not begin another change. */
  #isDone = false;

  /** Throws if the address is invalid. */
  constructor(parts: MembershipParts, { id, address }: AdmissionRequest) {
    const { core, clock } = parts;
    if (address !== "" && id !== core.inspection.id) parts.connect(id, address);
    this.#parts = parts;
    this.#since = clock.now();
    this.#catchUp = new CatchUp(core, id);
    this.#staleRound = core.follower(id, clock.now()).sentRound;
  }

  step(request: AdmissionRequest): AdmissionAnswer {
    const { core, clock, touch } = this.#parts;
    // This also keeps the group awake.
    core.probe([request.id], clock.now());
    if (this.#catchUp.hasAdvanced(clock.now())) this.#advances++;
    const outcome: Outcome = this.#isDone ? { isDone: true } : this.#next(request);
    this.#isDone = outcome.isDone === true;
    touch();
    const { members, commitIndex } = core.inspection;
    return {
      ...outcome,
      call: request.call,
      membersIndex: members.index,
      advances: this.#advances,
      isMember: members.index <= commitIndex && members.all.includes(request.id),
    };
  }

  #next(request: AdmissionRequest): Outcome {
    const { core, clock, timeoutFor } = this.#parts;
    const { id } = request;
    const { id: self, members, commitIndex, isUncounted, matchIndex } = core.inspection;
    if (members.isJoint || members.index > commitIndex) return changing;
    const { voters, learners } = members.configuration;
    const known = [...voters, ...learners].find((member) => member.id === id);
    const address = this.#hasStoredAddress ? "" : request.address;
    const member: Member = { ...known, id, address: address || (known?.address ?? "") };
    if (member.witness) return { refusal: "other-kind" };
    if (members.weights && member.set === undefined)
      return { refusal: "weights", text: "Call addLearner, and then changeMembers." };
    if (!known && request.wasMember) return { refusal: "changed", text: "It was removed during the call." };
    if ((core.refusedAt(id) ?? Number.NEGATIVE_INFINITY) > this.#since) return { refusal: "other-group" };

    const answers = known
      ? core.follower(id, clock.now()).answeredRound > this.#staleRound
      : core.reach({ voters: [member] }, clock.now()).isEnough;
    const silent = `${id} does not answer the leader: is it running, has it opened the group, and is its address right?`;
    if (!answers) return { text: silent };

    const asLearner = { voters: without(voters, id), learners: [...without(learners, id), member] };
    const asVoter = { voters: [...without(voters, id), member], learners: without(learners, id) };
    if (!known) return this.#change(asLearner, request);
    if (member.address !== known.address)
      return this.#change(members.isVoter(id) ? asVoter : asLearner, request);
    // The leader gives a new folder its vote by itself.
    const hasVote = members.isVoter(id) && !isUncounted?.(id);
    if (hasVote && (id === self || matchIndex(id) >= members.index)) return { isDone: true };
    if (!members.isVoter(id) && this.#catchUp.isDone(clock.now(), timeoutFor(id)))
      return this.#change({ ...asVoter, voters: without(asVoter.voters, request.leaving) }, request);
    return { text: `${id} has not caught up: it has ${matchIndex(id)} of ${commitIndex} entries.` };
  }

  #change(wanted: WantedMembers, request: AdmissionRequest): Outcome {
    return beginChange(this.#parts, wanted, request, () => {
      this.#hasStoredAddress = true;
    });
  }
}

/** Begins a change for a request, unless the new voters could not commit it. */
export function beginChange(
  { core, clock }: MembershipParts,
  wanted: WantedMembers,
  { membersIndex, force }: Pick<AdmissionRequest, "membersIndex" | "force">,
  onBegun?: () => void,
): Outcome {
  const reach = core.reach({ ...wanted, commitQuorum: core.inspection.members.commitQuorum }, clock.now());
  if (!reach.isEnough && !force)
    return { text: `The group would be left without a reachable majority. ${describeReach(reach)}` };
  const result = core.changeMembers({ ...wanted, expect: membersIndex }, clock.now());
  if (typeof result === "number") onBegun?.();
  else if (result === "unreachable") return { text: describeReach(reach) };
  else if (result !== "in-progress" && result !== "changed") return { refusal: result };
  return changing;
}
