export const REFUSED = "OBJECTS_REFUSED";

/** Throw this in a method to reject a call with a message that the page may show. Pages see no other error's message. */
export class RefusedError extends Error {
  readonly code: string = REFUSED;
  override readonly name = "RefusedError";
}
