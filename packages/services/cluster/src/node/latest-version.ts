import { type Cancel, type Clock, withoutContext } from "@coterie/host";
import type { Group } from "@coterie/server-shell/internal";
import type { RecordLog } from "../core/record.ts";
import type { ServiceDescription, Upgrade } from "../services/description.ts";

const retryMs = 30_000;

/** The version of a service that every node has, because it could not apply the cluster's record otherwise. */
export function provenVersion(
  record: RecordLog,
  { replication }: ServiceDescription,
  hasShards = false,
): number {
  const { requiredVersion = 0 } = record.status();
  return replication?.versionsByRecord?.(hasShards)[requiredVersion] ?? 0;
}

/**
 * The first command of a version needs the confirmation of every member. So each new leader proposes one until the group has it.
 * Otherwise the first use of a feature, such as revoking a token, could fail because a member is down.
 */
export function raiseVersion(clock: Clock, member: Group, { version, command }: Upgrade): Cancel {
  const log = member as RecordLog;
  const isDue = (): boolean => {
    const { role, requiredVersion = 0 } = log.status();
    return role === "leader" && requiredVersion < version;
  };
  const raise = async (): Promise<void> => {
    await log.barrier();
    if (isDue()) await log.propose(command as never);
  };
  let cancel: Cancel | undefined;
  const attempt = (): void => {
    cancel?.();
    if (!isDue()) return;
    // The last node of an upgrade may be a follower, so there may be no further election.
    cancel = clock.wake(clock.now() + retryMs, attempt);
    withoutContext(raise).catch(() => {});
  };
  const stopListening = log.on("role", attempt);
  attempt();
  return () => {
    stopListening();
    cancel?.();
  };
}
