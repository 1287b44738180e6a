import { DivergedError, MemberRefusedError } from "@coterie/log-engine";
import { errorText, fieldsOfError, type Host } from "@coterie/node-kit";
import type { InputIssue } from "../../blocks/jobs/input-schema.ts";
import { receivedError } from "../../client-protocol/errors.ts";
import { CallFailedError } from "../errors.ts";
import { knownErrors } from "../known-errors.ts";

const issuesMax = 100;
/** A client can cause errors at any rate, so the log gets one for each subject in this time. */
const warnEveryMs = 1_000;

/** Decides what a client learns of an error. */
export class Failures {
  readonly #host: Host;
  readonly #onDiverged: () => void;
  readonly #warnedAt: Map<string, number> = new Map();

  /** `onDiverged` is called when a member on this node has refused a call with `DivergedError`. */
  constructor(host: Host, onDiverged: () => void) {
    this.#host = host;
    this.#onDiverged = onDiverged;
  }

  /** A known error keeps its class and message. Any other is only logged. `what` must not come from a client. */
  forClient(what: string, error: unknown, mayCommit: boolean): Error {
    if (haveAllDiverged(error)) {
      // Another node would ask the same members, so the client must not move.
      const fields = { name: "DivergedError", message: error.message, mayCommit };
      return Object.assign(receivedError({ classes: [fields.name], fields }), {
        code: error.reason,
        isOfAllMembers: true,
      });
    }
    if (error instanceof DivergedError) this.#onDiverged();
    const name = Object.keys(knownErrors).find((known) => error instanceof knownErrors[known]!);
    if (name === undefined) {
      this.#warn(what, error);
      return new CallFailedError(what, this.#host.id, mayCommit);
    }
    const { message, code, reason, index, issues } = error as Error & Details;
    // The protocol carries only flat fields.
    const details = {
      code,
      reason,
      index,
      issues: issues?.slice(0, issuesMax).map((one) => JSON.stringify(one)),
    };
    return receivedError({ classes: [name], fields: { name, message, mayCommit, ...details } }, knownErrors);
  }

  #warn(what: string, error: unknown): void {
    const now = this.#host.clock.now();
    if (now - (this.#warnedAt.get(what) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
    this.#warnedAt.set(what, now);
    this.#host.warn(`${what} has failed for a client: ${errorText(error)}`, fieldsOfError(error));
  }
}

/** A service's client and a follower give up on a diverged member only when they have asked all others. */
function haveAllDiverged(error: unknown): error is MemberRefusedError {
  return error instanceof MemberRefusedError && error.reason.endsWith("_DIVERGED");
}

interface Details {
  readonly code: string;
  readonly reason?: string;
  readonly index?: number;
  readonly issues?: readonly InputIssue[];
}

/** Whether the one step that has thrown this error may have had an effect. */
export function mayCommitOf(error: unknown): boolean {
  const known = haveAllDiverged(error) || Object.values(knownErrors).some((Known) => error instanceof Known);
  return !known || (error as { readonly mayCommit?: boolean }).mayCommit === true;
}
