import { type Deadline, type Host, StoppedError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { deadlineOf, defaultWaitMs } from "../handle.ts";

export const closedError = (): Error => new StoppedError("The cluster node was closed.");

export interface Closing {
  readonly deadline: Deadline;
  /** Ends the time for running jobs. */
  readonly signal?: AbortSignal | undefined;
}

/** Whether a node still takes calls. */
export class NodeLife {
  /** Set once the node has begun to close. */
  closing: Closing | undefined;
  /** A shared or sole node still serves clients while its own jobs end. Any other node stops when it begins to close. */
  isStopping = false;
  /** Whether the node has left all groups. */
  isRemoved = false;
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Begins a call. Throws `StoppedError`, `ClusterOptionError`, or the signal's reason. */
  begin(wait: Wait, defaultMs: number = defaultWaitMs): Deadline {
    const deadline = deadlineOf(this.#host.clock, wait, defaultMs);
    this.demandOpen();
    return deadline;
  }

  demandOpen(whileStopping = false): void {
    const { failed } = this.#host;
    if (this.isStopping && !whileStopping) throw closedError();
    if (failed.aborted) throw new StoppedError(undefined, { cause: failed.reason });
  }

  demandMember(): void {
    if (this.isRemoved)
      throw new StoppedError(
        `Node ${this.#host.id} has left the cluster. Stop it, or restart it to join again.`,
      );
  }
}
