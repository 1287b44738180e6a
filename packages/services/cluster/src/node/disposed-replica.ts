import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { StoppedError } from "@coterie/raft";
import type { NodeLife } from "./node-life.ts";

/** A program may close its services just before its cluster, which is no problem. */
const patienceMs = 1_000;

/**
 * Reports a problem if the program stops a replica while its node goes on. `replica` is the service's member of its group, or
 * the service itself if it has no group. Such a service has lost no vote, so the node stays ready, and only `list` gets the problem.
 */
export function reportDisposal(
  { host, life }: { readonly host: Host; readonly life: NodeLife },
  service: string,
  replica: AsyncDisposable,
  list: (text: string) => void,
): Cancel {
  const dispose = replica[Symbol.asyncDispose].bind(replica);
  const text = `The program has closed the service ${service} on node ${host.id}, which has stopped its replica. Restart the node, and close only the cluster.`;
  const refuse = (): Promise<never> => Promise.reject(new StoppedError(false, { cause: new Error(text) }));
  let cancel: Cancel | undefined;
  const report = (): void => {
    if (life.closing) return;
    // The host may outlive this cluster.
    if ("propose" in replica && host.health) cancel = host.health.impair(text);
    else list(text);
  };
  replica[Symbol.asyncDispose] = () =>
    Promise.resolve(dispose()).finally(() => {
      if (life.closing || host.failed.aborted) return;
      cancel ??= host.clock.wake(host.clock.now() + patienceMs, report);
      // The member does not know why it was closed.
      if ("propose" in replica)
        Object.assign(replica, { propose: refuse, read: refuse, barrier: refuse, openSession: refuse });
    });
  return () => cancel?.();
}
