import type { Clock, Wait } from "@coterie/ports";
import { VersionFloor } from "@coterie/service-kit/internal";
import type { Command } from "../core/commands.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { Addition } from "../core/operations.ts";
import type { QueuesLog } from "../options.ts";
import { hasSessions } from "./puts/producer.ts";

/** The version to which each start raises the group. Every member is presumed to have it. */
export const queuesFloor = 13;

export function floorOf(
  clock: Clock,
  log: QueuesLog,
  machine: QueuesMachine,
  timeoutMs: number,
): VersionFloor<Command> {
  const missing = (): Command[] => {
    const { isVersion13, followsQuota } = machine.state;
    const upgrades: Addition[] = [];
    if (!isVersion13) upgrades.push({ type: "upgrade", version: queuesFloor });
    // No later version includes this one.
    if (!followsQuota) upgrades.push({ type: "upgrade", version: 6 });
    return upgrades as unknown as Command[];
  };
  return new VersionFloor(clock, { log, missing, timeoutMs });
}

/** The log, with commands that wait for the floor. A session opens only afterwards, so its commands need no check. */
export function aboveFloor(log: QueuesLog, floor: VersionFloor<Command>): QueuesLog {
  return {
    propose: (command, options = {}) => floor.after(options, (left) => log.propose(command, left)),
    read: (query, options) => log.read(query, options),
    barrier: (wait) => log.barrier(wait),
    status: () => log.status(),
    metrics: () => log.metrics(),
    [Symbol.asyncDispose]: () => log[Symbol.asyncDispose](),
    ...(hasSessions(log) && {
      openSession: (wait: Wait = {}) => floor.after(wait, (left) => log.openSession(left)),
    }),
  };
}
