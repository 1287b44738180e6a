import { shareClass } from "@coterie/options";

export const REFUSED = "OBJECTS_REFUSED";

/**
 * Throw this error in a method to reject a call with a message that the browser may display. The messages of other errors
 * are never sent to browsers.
 * - May have happened: no
 * - What to do: Show the error message to the user. Browsers receive the error as a `GatewayError` with the code `refused`.
 */
export class RefusedError extends Error {
  readonly code: string = REFUSED;
  override readonly name = "RefusedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(RefusedError, "objects.RefusedError");
}
