import { withoutContext } from "@coterie/host";
import type { Group } from "@coterie/server-shell/internal";
import type { RecordLog } from "../core/record.ts";
import type { ServiceDescription, Upgrade } from "../services/description.ts";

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
export function raiseVersion(member: Group, { version, command }: Upgrade): void {
  const log = member as RecordLog;
  const isDue = (): boolean => {
    const { role, requiredVersion = 0 } = log.status();
    return role === "leader" && requiredVersion < version;
  };
  const raise = async (): Promise<void> => {
    if (isDue()) await log.barrier();
    if (isDue()) await log.propose(command as never);
  };
  // After an error, the next leader tries again, or else the feature's first use asks the members.
  const attempt = (): void => void withoutContext(raise).catch(() => {});
  log.on("role", attempt);
  attempt();
}
