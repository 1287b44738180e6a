import type { AdmissionAnswer, AdmissionRequest } from "../../gen/leader.ts";
import { Admission, type Outcome } from "./admission.ts";
import type { MembershipParts } from "./member-changes.ts";
import { Removal } from "./removal.ts";

/** The leader's side of a `replace` that another member has called. As with `Admission`, any leader can continue the call. */
export class Replacement {
  readonly #parts: MembershipParts;
  readonly #admission: Admission;
  readonly #removal: Removal;

  /** Throws if the address is invalid. */
  constructor(parts: MembershipParts, request: AdmissionRequest) {
    this.#parts = parts;
    this.#admission = new Admission(parts, request);
    this.#removal = new Removal(parts);
  }

  step(request: AdmissionRequest): AdmissionAnswer {
    const { members, commitIndex } = this.#parts.core.inspection;
    const { call, id, leaving = "" } = request;
    const refuse = (refusal: Outcome["refusal"]): AdmissionAnswer => ({
      call,
      membersIndex: members.index,
      advances: 0,
      isMember: false,
      refusal,
    });
    if (members.isJoint || members.index > commitIndex) return this.#admission.step(request);
    // The two are exchanged. The removal only waits until a quorum has confirmed this leader.
    if (!members.all.includes(leaving) && members.isVoter(id))
      return this.#removal.step({ ...request, id: leaving });
    if (!members.isVoter(leaving)) return refuse("no-voter");
    if (id !== leaving && members.isVoter(id)) return refuse("is-voter");
    return this.#admission.step(request);
  }
}
