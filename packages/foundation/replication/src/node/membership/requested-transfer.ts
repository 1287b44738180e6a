import { MembersChangeError, TransferFailedError } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { AdmissionAnswer, AdmissionRequest } from "../../gen/leader.ts";
import type { Outcome } from "./admission.ts";

/** Transfers the leadership of this member, and rejects if it does not lead. */
export type Transfer = (to: NodeId | undefined) => Promise<void>;

/** The leader's side of a `transferLeadership` that another member has called. That member sees a success by itself. */
export class RequestedTransfer {
  #outcome: Outcome = { text: "The leader has begun the transfer." };

  constructor(transfer: Transfer, { id }: AdmissionRequest) {
    transfer(id === "" ? undefined : id).catch((error: unknown) => {
      if (error instanceof MembersChangeError) this.#outcome = { refusal: error.reason };
      else if (error instanceof TransferFailedError)
        this.#outcome = { refusal: "transfer", failure: error.reason, text: error.message };
    });
  }

  step({ call }: AdmissionRequest): AdmissionAnswer {
    return { ...this.#outcome, call, membersIndex: 0, advances: 0, isMember: false };
  }
}
