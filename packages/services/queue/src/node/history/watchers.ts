import { ifAvailable } from "@coterie/disk-state/internal";
import type { Clock, Wait } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-blocks/internal";
import { hasNews } from "../../core/history/lookup.ts";
import type { QueuesMachine } from "../../core/machine.ts";

/** Lets callers on this node wait for single messages. A command wakes only the callers whose messages it has changed. */
export class Watchers {
  readonly #machine: QueuesMachine;
  readonly #clock: Clock;
  readonly #byId: Map<number, { readonly changes: ChangeWaiter; callers: number }> = new Map();
  #closed: (() => Error) | undefined;

  constructor(machine: QueuesMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  /** See `AwaitNews`. Throws the signal's reason. */
  async wait(
    id: number,
    length: number,
    { signal, timeoutMs = Number.POSITIVE_INFINITY }: Wait,
  ): Promise<void> {
    const deadline = this.#clock.now() + timeoutMs;
    const watched = this.#byId.get(id) ?? { changes: new ChangeWaiter(this.#clock), callers: 0 };
    this.#byId.set(id, watched);
    watched.callers++;
    try {
      for (;;) {
        signal?.throwIfAborted();
        if (this.#closed) throw this.#closed();
        if (this.#clock.now() >= deadline || ifAvailable(() => hasNews(this.#machine.state, id, length)))
          return;
        await watched.changes.next([signal], deadline);
      }
    } finally {
      if (--watched.callers === 0) this.#byId.delete(id);
    }
  }

  /** Must be called after each command. */
  onChange(): void {
    if (this.#byId.size === 0) return;
    for (const id of this.#machine.state.history.changed) this.#byId.get(id)?.changes.onChange();
  }

  /** Must be called when the state was replaced. */
  onRestored(): void {
    for (const { changes } of this.#byId.values()) changes.onChange();
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.onRestored();
  }
}
