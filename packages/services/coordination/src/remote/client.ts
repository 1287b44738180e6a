import { closable, type Host } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { AccessDeniedError, type Link } from "@coterie/service-kit/internal/remote";
import { leaveBarrier } from "../node/barrier.ts";
import { type Coordination, CoordinationNode, type Work } from "../node/coordination.ts";
import { type LockOptions, type TimeOptions, type Times, timesOf, timeTable } from "../options.ts";
import { ClientLog } from "./client-log.ts";

/** Options of `remoteCoordination`. Each client may have its own. */
export type RemoteCoordinationOptions = TimeOptions;

/** Returns the coordination service of the cluster behind a link. `host.id` must be the link's id. Throws `OptionError`. */
export function remoteCoordination(
  host: Host,
  link: Link,
  options: RemoteCoordinationOptions = {},
): Coordination {
  const times = timesOf(options, chooseOptions("remoteCoordination", options, timeTable));
  return closable(new CoordinationClient(host, link, times));
}

/** A client's timers do not keep its process running, so the calls that wait for more than an answer hold the link. */
class CoordinationClient extends CoordinationNode {
  readonly #id: string;
  readonly #link: Link;

  constructor(host: Host, link: Link, times: Times) {
    const log = new ClientLog(link, times.timeoutMs);
    super(host, log, log, times, undefined, {
      isNeeded: () => log.needsSession,
      hold: () => link.hold(),
      // After any other error, the next node may do better.
      isFinal: (error) =>
        link.stopped.aborted || error instanceof AccessDeniedError || error instanceof OptionError,
      onFailed: () => log.forgetSession(),
    });
    this.#id = host.id;
    this.#link = link;
    log.listen(this.listener);
  }

  override withLock<Result>(name: string, work: Work<Result>, options?: LockOptions): Promise<Result> {
    return super.withLock(name, work, options).finally(this.#link.hold());
  }

  override endSession(id: number, wait?: Wait): Promise<boolean> {
    return super.endSession(id, wait).finally(this.#link.hold());
  }

  override async barrier(name: string, count: number, wait?: Wait): Promise<void> {
    await super.barrier(name, count, wait);
    // The barrier stays open without the file, which would keep the session and the process alive.
    void leaveBarrier(this.files, this.#id, name);
  }

  override [Symbol.asyncDispose](): Promise<void> {
    return super[Symbol.asyncDispose]().finally(this.#link.hold());
  }
}
