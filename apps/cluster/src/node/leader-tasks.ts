import type { Host } from "@coterie/host";
import { hastenFirstElection } from "@coterie/log-engine";
import { Reconciler } from "@coterie/service-kit/internal";
import type { Group, RunningNode } from "@coterie/service-kit/internal/node";
import type { Logger } from "pino";
import { heartbeatIntervalMs, type OpenLog } from "./consensus.ts";

export const checkEveryMs = 1_000;
/** The time limit of a leader's work. */
export const checkMs = 5_000;

/** Keeps a group's members the same as the members of the group `followed`. Returns a function that stops the updates. */
export function followMembers(
  { clock }: Host,
  name: string,
  group: Group,
  followed: Group,
  logger: Logger,
): () => void {
  const reconciler = new Reconciler(group, {
    timeoutMs: checkMs,
    addressOf: (id) => followed.inspect().members.configuration.voters.find((one) => one.id === id)?.address,
    next: () => {
      const { voters, learners } = group.status();
      const wanted = followed.status().voters;
      const isSame = [...voters].sort().join() === [...wanted].sort().join() && learners.length === 0;
      return isSame || wanted.length === 0 ? undefined : { type: "voters", voters: wanted, learners: [] };
    },
    ended: (_, error) =>
      error
        ? logger.info({ group: name, reason: error.message }, "members of a group not changed yet")
        : logger.info({ group: name, voters: group.status().voters }, "members of a group changed"),
  });
  // A step does nothing on a follower. `whileLeader` would keep the idle groups of a shared journal awake.
  let cancel = (): void => {};
  const repeat = (): void => {
    cancel = clock.wake(clock.now() + checkEveryMs, repeat);
    void reconciler.step();
  };
  repeat();
  const unsubscribe = followed.on("members", () => void reconciler.step());
  return () => {
    cancel();
    unsubscribe();
  };
}

/** Wraps `open`, so that each group that it opens has the members of `followed` until the node closes. */
export function followingLogs(node: RunningNode, open: OpenLog, followed: Group, logger: Logger): OpenLog {
  return async (host, options) => {
    const group = await open(host, { ...options, heartbeatIntervalMs });
    node.defer(hastenFirstElection(host, group));
    node.defer(followMembers(host, options.group, group, followed, logger));
    return group;
  };
}
