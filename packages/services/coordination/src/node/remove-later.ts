import { TimeoutError } from "@coterie/node-kit";
import { insist } from "@coterie/service-kit/internal";
import type { Files } from "../files.ts";

/** How long to wait before a removal that may be lost is repeated. */
const timeoutMs = 1_000;

/**
 * Removes this node's file after a failed call, for as long as it is not needed again. Repeats the removal if there is no
 * majority. If this node stops, the group removes the file with the node's session.
 */
export async function removeLater(files: Files, path: string, isNeeded: () => boolean): Promise<void> {
  while (!isNeeded())
    try {
      await insist((wait) => files.remove(path, { timeoutMs, ...wait }));
      return;
    } catch (error) {
      if (!isWorthRepeating(error)) return;
    }
}

/** Whether a change has timed out, or its outcome is unknown. There may be no majority now, or this node has fallen behind. */
export function isWorthRepeating(error: unknown): boolean {
  return error instanceof TimeoutError || (error as Error).name === "OutcomeUnknownError";
}
