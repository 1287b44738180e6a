import type { Clock, Host } from "@coterie/host";
import { Reconciler } from "@coterie/service-kit/internal";
import type { Group } from "@coterie/service-kit/internal/node";
import type { Logger } from "pino";

const checkEveryMs = 1_000;
/** The time limit of a leader's work. */
export const checkMs = 5_000;

/**
 * Calls `act` regularly while this node leads a group, and whenever `subscribe` calls its listener. The calls never overlap.
 * Returns a function that stops the calls.
 */
export function whileLeading(
  clock: Clock,
  group: Pick<Group, "status">,
  subscribe: (listener: () => void) => () => void,
  act: () => Promise<void>,
): () => void {
  let isActing = false;
  let cancel = (): void => {};
  const check = async (): Promise<void> => {
    if (isActing || group.status().role !== "leader") return;
    isActing = true;
    await act().finally(() => {
      isActing = false;
    });
  };
  const repeat = (): void => {
    cancel = clock.wake(clock.now() + checkEveryMs, repeat);
    void check();
  };
  repeat();
  const unsubscribe = subscribe(() => void check());
  return () => {
    cancel();
    unsubscribe();
  };
}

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
  const onMembers = (listener: () => void): (() => void) => followed.on("members", listener);
  return whileLeading(clock, group, onMembers, () => reconciler.step());
}
