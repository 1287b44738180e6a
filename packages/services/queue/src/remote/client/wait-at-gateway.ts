import { BusyError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { Admission } from "@coterie/service-kit/internal";
import { QueueFullError } from "../../errors.ts";
import type { Lack } from "../../node/puts/wait-for-room.ts";
import type { GatewayLog } from "../protocol.ts";

/** How many puts wait at the gateway. The others wait here, so that the client has polls left for its deliveries. */
const line = { countMax: 2_048, bytesMax: Number.POSITIVE_INFINITY, waitingMax: 500_000, timeoutMs: 0 };

/** Lets a client's puts wait for room, in one line with the other puts on its gateway's node. */
export class RemoteRoom {
  readonly #log: GatewayLog;
  readonly #admission: Admission;
  readonly #polls: Set<AbortController> = new Set();
  #closed: (() => Error) | undefined;

  constructor(log: GatewayLog) {
    this.#log = log;
    const timedOut = (): Error => new BusyError("The put has waited for too long.");
    this.#admission = new Admission(log.link.clock, { ...line, timedOut });
  }

  /** Resolves when there may be room. Throws `QueueFullError` after the timeout. */
  async wait(lack: Lack, wait: Wait & { readonly timeoutMs: number }): Promise<void> {
    if (this.#closed) throw this.#closed();
    try {
      await this.#admission.run((deadline) => this.#poll(lack, deadline, wait.signal), 0, wait);
    } catch (error) {
      const isLate = ["TimeoutError", "BusyError"].includes((error as Error)?.name) && !wait.signal?.aborted;
      throw isLate ? new QueueFullError(lack.queue, lack.lacks, lack.limit) : error;
    }
  }

  async #poll(lack: Lack, deadline: number, signal: AbortSignal | undefined): Promise<void> {
    const log = this.#log;
    const poll = new AbortController();
    const abort = (): void => poll.abort(signal?.reason);
    signal?.throwIfAborted();
    signal?.addEventListener("abort", abort);
    this.#polls.add(poll);
    try {
      const timeoutMs = Math.max(0, deadline - log.link.clock.now());
      await log.call("room", { ...lack, seen: log.seen }, { isPoll: true, signal: poll.signal, timeoutMs });
    } finally {
      this.#polls.delete(poll);
      signal?.removeEventListener("abort", abort);
    }
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.#admission.close(error);
    for (const poll of this.#polls) poll.abort(error());
  }
}

/** A gateway refuses a put with this error while a dead-letter queue is full. After a resent put, the caller must decide. */
export function lackIn(error: unknown): Lack | undefined {
  if (!(error instanceof QueueFullError && "lacks" in error) || error.mayCommit) return undefined;
  const { lacks, queue, limit, bytes } = error as unknown as Lack;
  return { lacks, queue, limit, bytes };
}
