import { errorText } from "../errors.ts";

const textMax = 4_096;

/** The code and message of a thrown value, as sent to a peer. */
export function failureOf(error: unknown): { readonly code: string; readonly message: string } {
  const { code, message } = (error ?? {}) as { code?: unknown; message?: unknown };
  return {
    code: typeof code === "string" && code !== "" ? code.slice(0, textMax) : "ERR_INTERNAL",
    message: (typeof message === "string" ? message : errorText(error)).slice(0, textMax),
  };
}
