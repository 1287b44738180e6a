import {
  type CausalContext,
  ClocksError,
  type Dot,
  decodeCausalContext as decodeContext,
  encodeCausalContext as encodeContext,
  type MutableCausalContext,
  type ReadonlyCausalContext,
} from "@coterie/clocks";
import { describe } from "../arguments.ts";
import { CorruptBytesError, InvalidArgumentError } from "../errors.ts";

/**
 * Encodes a causal context, to request missing changes from a peer, which replies with the result of `since`. Equal contexts
 * have equal bytes. Throws InvalidArgumentError for an invalid context.
 */
export function encodeCausalContext(context: ReadonlyCausalContext): Uint8Array {
  checkContext(context);
  return encodeContext(context);
}

/** Decodes a causal context. Throws CorruptBytesError for other bytes. */
export function decodeCausalContext(bytes: Uint8Array): CausalContext {
  try {
    return decodeContext(bytes);
  } catch (cause) {
    throw new CorruptBytesError("they do not hold a causal context", { cause });
  }
}

/** The next event of a replica. Throws InvalidArgumentError for an invalid replica id. */
export function nextDot(context: MutableCausalContext, replica: string): Dot {
  try {
    return context.next(replica);
  } catch (cause) {
    throw cause instanceof ClocksError ? new InvalidArgumentError(cause.message, { cause }) : cause;
  }
}

export function checkContext(context: unknown): void {
  if (context !== null && typeof context === "object" && "shared" in context && "ranges" in context) return;
  throw new InvalidArgumentError(
    `A causal context must be the \`context\` of a state or come from decodeCausalContext, not ${describe(context)}.`,
  );
}
