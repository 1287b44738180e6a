import { shareClass } from "@coterie/node-kit/web-client";
import type { Problem, ProblemCode } from "./wire.ts";

/** A client's call has failed, or the client cannot use an object. */
export class GatewayError extends Error {
  override readonly name = "GatewayError";
  readonly code: ProblemCode;
  /** Whether the call may have taken effect, or may still take effect. */
  readonly mayCommit: boolean;

  constructor({ code, message, mayCommit = false }: Problem, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.mayCommit = mayCommit;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(GatewayError, "objects.GatewayError");
}
