import { sleepUntil, TimeoutError, within } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { inTurns } from "../long-tasks.ts";
import type { OpenedLog } from "../node/open.ts";
import type { CapturedState } from "./exchange.ts";
import { writeExport } from "./exported.ts";
import type { SnapshotPolicy } from "./policy.ts";

export interface SnapshotRequestsParts {
  readonly policy: SnapshotPolicy;
  /** Resolves with the applied index, once it includes all that the group had acknowledged before the call. */
  readonly catchUp: (wait: Wait) => Promise<number>;
  /** Throws `StoppedError`. */
  readonly demandOpen: () => void;
}

/** A snapshot may have to wait for another one, for a transfer or for a repair. A request checks again after this time. */
const checkEveryMs = 20;

/** The snapshots that a member's callers ask for. */
export class SnapshotRequests {
  readonly #opened: OpenedLog;
  readonly #parts: SnapshotRequestsParts;

  constructor(opened: OpenedLog, parts: SnapshotRequestsParts) {
    this.#opened = opened;
    this.#parts = parts;
  }

  async take(wait: Wait): Promise<{ readonly index: number }> {
    const { policy, catchUp } = this.#parts;
    const left = this.#timeLeft(wait);
    const index = await catchUp(wait);
    while (policy.index < index) {
      policy.hurry(index);
      await this.#pause(left());
    }
    return { index: policy.index };
  }

  async *export(wait: Wait): AsyncIterable<Uint8Array> {
    const { catchUp, demandOpen } = this.#parts;
    const left = this.#timeLeft(wait);
    await catchUp(wait);
    let state = await this.#capture(left());
    for (; state === null; state = await this.#capture(left())) await this.#pause(left());
    const { index, term, time, version = 0 } = state.meta;
    const chunks = inTurns(this.#opened.host.clock, state.chunks);
    for await (const chunk of writeExport({ index, term, time, version, chunks })) {
      yield chunk;
      wait.signal?.throwIfAborted();
      demandOpen();
    }
  }

  async #capture(wait: Wait): Promise<CapturedState | null> {
    const capturing = this.#parts.policy.capture();
    try {
      return await within(this.#opened.host.clock, capturing, wait, () => this.#timedOut());
    } catch (error) {
      // A state machine on disk keeps its old state until a loop over the chunks has ended.
      const release = async (state: CapturedState | null): Promise<void> => {
        for await (const _ of state?.chunks ?? []) break;
      };
      capturing.then(release).catch(() => {});
      throw error;
    }
  }

  async #pause({ signal, timeoutMs = 0 }: Wait): Promise<void> {
    const { clock } = this.#opened.host;
    if (timeoutMs === 0) throw this.#timedOut();
    await sleepUntil(clock, clock.now() + Math.min(timeoutMs, checkEveryMs), signal);
    this.#parts.demandOpen();
  }

  /** Returns a function that tells how much of the wait is left. */
  #timeLeft({ signal, timeoutMs = this.#opened.limits.timeoutMs }: Wait): () => Wait {
    const { clock } = this.#opened.host;
    const deadline = clock.now() + timeoutMs;
    return () => ({ signal, timeoutMs: Math.max(0, deadline - clock.now()) });
  }

  #timedOut(): Error {
    const text = `The snapshot of group "${this.#opened.options.group}" was not ready in time. Check this node's warnings, or give a large state a longer timeoutMs.`;
    return new TimeoutError(text, { mayCommit: false });
  }
}
