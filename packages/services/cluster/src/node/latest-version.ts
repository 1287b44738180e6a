import { withoutContext } from "@coterie/host";
import type { Group } from "@coterie/server-shell/internal";
import type { RecordLog } from "../core/record.ts";

/** The versions of the services in the first release with each version of the record. Later versions need a later record. */
const versionsByRecord: Readonly<Record<number, Readonly<Record<string, number>>>> = {
  3: { coordination: 5, store: 2, shard: 3, queues: 8 },
  4: { coordination: 5, store: 4, shard: 5, queues: 9 },
};

/** The version of a service that every node has, because it could not apply the cluster's record otherwise. */
export function provenVersion(record: RecordLog, kind: string): number {
  const { requiredVersion = 0 } = record.status();
  return versionsByRecord[requiredVersion]?.[kind] ?? 0;
}

/** Commands that need the latest version of their state machine, and change nothing. The queues upgrade themselves. */
const emptyCommands = {
  record: (version: number): object => ({ type: "jumped", group: "", version }),
  coordination: (): object => ({ type: "advance", revision: 0 }),
  store: (version: number): object => ({ type: "tick", version }),
} as const;

/**
 * The first command of a version needs the confirmation of every member. So each new leader proposes one until the group has it.
 * Otherwise the first use of a feature, such as revoking a token, could fail because a member is down.
 */
export function raiseVersion(member: Group, kind: keyof typeof emptyCommands, version = 0): void {
  const log = member as RecordLog;
  const isDue = (): boolean => {
    const { role, requiredVersion = 0 } = log.status();
    return role === "leader" && requiredVersion < version;
  };
  const raise = async (): Promise<void> => {
    if (isDue()) await log.barrier();
    if (isDue()) await log.propose(emptyCommands[kind](version) as never);
  };
  // After an error, the next leader tries again, or else the feature's first use asks the members.
  const attempt = (): void => void withoutContext(raise).catch(() => {});
  log.on("role", attempt);
  attempt();
}
