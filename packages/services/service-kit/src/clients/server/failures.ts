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
  readonly #warnedAt: Map<string, number> = new Map();

  constructor(host: Host) {
    this.#host = host;
  }

  /** A known error keeps its class and message. Any other is only logged. `what` must not come from a client. */
  forClient(what: string, error: unknown, mayCommit: boolean): Error {
    const name = Object.keys(knownErrors).find((known) => error instanceof knownErrors[known]!);
    if (name === undefined) {
      this.#warn(what, error);
      return new CallFailedError(what, this.#host.id, mayCommit);
    }
    const { message, code, reason, issues } = error as Error & Details;
    // The protocol carries only flat fields.
    const details = { code, reason, issues: issues?.slice(0, issuesMax).map((one) => JSON.stringify(one)) };
    return receivedError({ classes: [name], fields: { name, message, mayCommit, ...details } }, knownErrors);
  }

  #warn(what: string, error: unknown): void {
    const now = this.#host.clock.now();
    if (now - (this.#warnedAt.get(what) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
    this.#warnedAt.set(what, now);
    this.#host.warn(`${what} has failed for a client: ${errorText(error)}`, fieldsOfError(error));
  }
}

interface Details {
  readonly code: string;
  readonly reason?: string;
  readonly issues?: readonly InputIssue[];
}

/** Whether the one step that has thrown this error may have had an effect. */
export function mayCommitOf(error: unknown): boolean {
  const known = Object.values(knownErrors).some((Known) => error instanceof Known);
  return !known || (error as { readonly mayCommit?: boolean }).mayCommit === true;
}
