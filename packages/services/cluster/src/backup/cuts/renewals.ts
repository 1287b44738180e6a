import { committedLogOf } from "@coterie/replication/internal";
import type { Group } from "@coterie/service-kit/internal/node";

const entriesMax = 256;

/** Whether a command only extends a lease or advances log time. An idle cluster writes such commands, and their loss does no harm. */
function isRenewal(command: unknown): boolean {
  const { type } = (command ?? {}) as { readonly type?: unknown };
  return type === "renew" || type === "keep-alive" || type === "tick";
}

/** The group's commit index if all committed entries after the index `after` are renewals. Null if there may be others. */
export async function endOfRenewals(group: Group, after: number): Promise<number | null> {
  const [{ commitIndex }, log] = [group.status(), committedLogOf(group)];
  const count = commitIndex - after;
  if (count < 0 || count > entriesMax || after < log.baseIndex) return null;
  const entries = count === 0 ? [] : await log.read(after + 1, commitIndex, 65_536);
  return entries.length === count && entries.every((entry) => isRenewal(log.commandOf(entry)))
    ? commitIndex
    : null;
}
