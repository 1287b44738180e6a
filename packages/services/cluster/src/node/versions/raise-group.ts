import { withoutContext } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import type { Group } from "@coterie/service-kit/internal/node";
import type { RecordLog } from "../../core/record.ts";

const retryMs = 30_000;

export interface Raiser {
  /** Call this when the target has risen. */
  readonly attempt: () => void;
  readonly stop: Cancel;
}

/**
 * The first command of a version needs the confirmation of every member. So each new leader proposes one until the group has it.
 * Otherwise the first use of a feature, such as revoking a token, could fail because a member is down.
 */
export function raiseGroup(
  clock: Clock,
  member: Group,
  target: () => number,
  commandOf: (version: number) => object,
): Raiser {
  const log = member as RecordLog;
  const isDue = (): boolean => {
    const { role, requiredVersion = 0 } = log.status();
    return role === "leader" && requiredVersion < target();
  };
  const raise = async (): Promise<void> => {
    await log.barrier();
    if (isDue()) await log.propose(commandOf(target()) as never);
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
  return {
    attempt,
    stop() {
      stopListening();
      cancel?.();
    },
  };
}
