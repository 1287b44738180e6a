import { BusyError, TimeoutError } from "@coterie/node-kit";

/** Whether the same call may succeed a moment later. */
export function isPassing(error: unknown): boolean {
  try {
    if (error instanceof TimeoutError || error instanceof BusyError) return true;
    return (error as { readonly mayCommit?: boolean }).mayCommit === true;
  } catch {
    // A getter of an output may throw any value.
    return false;
  }
}
