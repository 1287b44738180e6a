import { shareClass } from "@coterie/options";

/**
 * A method, a schema or a query has thrown an unexpected error on the node. The client gets no details.
 * - May have happened: check `mayCommit`
 * - What to do: Read the error in the log of the node that the message names. To give clients a reason, throw `RefusedError`.
 */
export class CallFailedError extends Error {
  readonly code = "COTERIE_CALL_FAILED";
  override readonly name = "CallFailedError";
  readonly mayCommit: boolean;
  constructor(what: string, node: string, mayCommit: boolean) {
    super(`${what} has failed on node ${node}, whose log has the reason.`);
    this.mayCommit = mayCommit;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(CallFailedError, "clients.CallFailedError");
}
