import { type Coordination, createCoordination } from "@coterie/coordination";
import type { Host } from "@coterie/host";
import { hastenFirstElection } from "@coterie/log-engine";
import type { Group, RunningNode } from "@coterie/service-kit/internal/node";
import type { Logger } from "pino";
import { heartbeatIntervalMs, locksGroupName, protocols } from "./consensus.ts";
import { followMembers } from "./leader-tasks.ts";
import type { NodeSettings } from "./settings.ts";

export type NodeLocks = Pick<Coordination, "withLock"> & AsyncDisposable;

/** Opens the locks. They are in a separate group, with the same members as the group that stores the keys. */
export async function openLocks(
  node: RunningNode,
  host: Host,
  { consensus, voters }: NodeSettings,
  keys: Group,
  logger: Logger,
): Promise<NodeLocks> {
  const open = node.logs(protocols[consensus].open);
  let group: Group | undefined;
  const coordination = await createCoordination(host, {
    group: locksGroupName,
    voters,
    log: async (on, options) => {
      const log = await open(on, { ...options, heartbeatIntervalMs });
      group = log;
      return log;
    },
  });
  const stopHastening = hastenFirstElection(host, group!);
  const stopFollowing = followMembers(host, locksGroupName, group!, keys, logger);
  return {
    withLock: (name, work, options) => coordination.withLock(name, work, options),
    // Closes the group first. If most nodes have already stopped, there is no leader that could end the session.
    [Symbol.asyncDispose]: async () => {
      stopHastening();
      stopFollowing();
      await group![Symbol.asyncDispose]();
      await coordination[Symbol.asyncDispose]();
    },
  };
}
