import { BusyError } from "@coterie/node-kit";

/** Well above the default timeouts of new work. */
const patient = { timeoutMs: 60_000 };

/**
 * For an ordinary write that completes earlier work. If it is refused, repeats it once with a long timeout, because an overloaded
 * log still admits callers who are more patient than those that it refuses.
 */
export function insist<Result>(
  write: (wait: { readonly timeoutMs?: number }) => Promise<Result>,
): Promise<Result> {
  return write({}).catch((error: unknown) => {
    if (!(error instanceof BusyError) || error.mayCommit) throw error;
    return write(patient);
  });
}
