import type { ProposeOptions } from "@coterie/log-engine";
import { endsWithin, StoppedError } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { isWrite } from "../backup/ownership/own-writes.ts";

interface Log {
  propose(command: unknown, options?: ProposeOptions): Promise<unknown>;
}

const stopped = (mayCommit: boolean): Error =>
  new StoppedError("The cluster node was closed.", { mayCommit });

/** The settings of queues and the records of schedules count too. */
function isServiceWrite(command: { readonly type: string }): boolean {
  return command.type === "open-queue" || isWrite({ ...command, queue: "" });
}

/** Of the cluster's record, a program writes only the tokens. */
export const isTokenWrite: typeof isServiceWrite = ({ type }) =>
  type === "addToken" || type === "revokeToken";

/** Ends a node's writes before its last upload. The logs stay open, because the backup reads them and sessions must still end. */
export class WriteGate {
  #state: "open" | "closing" | "closed" = "open";
  #running = 0;
  #onIdle: (() => void) | undefined;

  /** Changes the log itself, because other parts know it by its identity. */
  guard(
    log: Log & { openSession(options?: ProposeOptions): Promise<Log> },
    counts: typeof isServiceWrite = isServiceWrite,
  ): void {
    const openSession = log.openSession.bind(log);
    log.openSession = async (options) => this.#guarded(await openSession(options), counts);
    this.#guarded(log, counts);
  }

  #guarded(log: Log, counts: typeof isServiceWrite): Log {
    const propose = log.propose.bind(log);
    log.propose = async (command, options) => {
      if (this.#state !== "open" && counts(command as never)) throw stopped(false);
      this.#running++;
      try {
        const result = await propose(command, options);
        if (this.#state === "closed" && counts(command as never)) throw stopped(true);
        return result;
      } finally {
        if (--this.#running === 0) this.#onIdle?.();
      }
    };
    return log;
  }

  /** Refuses new writes, and waits for the running ones. Afterwards, no write is acknowledged. */
  async close(clock: Clock, wait: Wait): Promise<void> {
    this.#state = "closing";
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    if (this.#running > 0) await endsWithin(clock, idle, wait);
    this.#state = "closed";
  }
}
