import type { Host } from "@coterie/node-kit";
import type { Cancel, NodeId } from "@coterie/ports";

/** A failed machine refuses no connections. So a command with a long time limit waits only this long for a silent member. */
const pauseMsMax = 10_000;

/** Ends the commands that wait for a silent member, once that member seems to have crashed rather than paused. */
export class PatientCommands {
  readonly #host: Host;
  readonly #closed: AbortSignal;
  readonly #ended: AbortController = new AbortController();
  /** The peers that have refused a connection. This hint may be wrong, so it counts only for a member that is also silent. */
  readonly #refusing: Set<NodeId> = new Set();
  readonly #stopHints: Cancel | undefined;
  #cancelTimer: Cancel | undefined;
  #silent: NodeId | undefined;

  constructor(host: Host, closed: AbortSignal) {
    this.#host = host;
    this.#closed = closed;
    closed.addEventListener("abort", this.#end);
    this.#stopHints = host.transport.onUnreachable?.((peer) => {
      if (peer === this.#silent) this.#end();
      else this.#refusing.add(peer);
    });
  }

  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Called when the member has responded. */
  heard(): void {
    if (this.#refusing.size > 0) this.#refusing.clear();
  }

  /** Called once, when this node leaves the silent member. */
  leftAt(member: NodeId): void {
    const { clock } = this.#host;
    this.#silent = member;
    if (this.#refusing.has(member) || this.#closed.aborted) this.#end();
    else this.#cancelTimer = clock.wake(clock.now() + pauseMsMax, this.#end);
  }

  readonly #end = (): void => {
    this.#closed.removeEventListener("abort", this.#end);
    this.#stopHints?.();
    this.#cancelTimer?.();
    this.#ended.abort();
  };
}
