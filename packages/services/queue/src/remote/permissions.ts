import { AccessDeniedError } from "@coterie/client-protocol/internal";
import { type Caller, denied } from "@coterie/client-protocol/internal/gateway";

/**
 * - `read`: counts, lists and messages. Needs a scope with the right `read`; the other uses need `write`.
 * - `open`: creating the queue, or changing its options.
 * - `put`: also as a target of `publish`, flows, `move` and `deadLetters`.
 * - `consume`: `get`, `poll` and `notify`.
 * - `change`: pausing, purging or removing the queue, and deleting, moving or rescheduling its messages.
 */
export type QueueUse = "read" | "open" | "put" | "consume" | "change";

/** Decides on queues with reserved names. Returns undefined to leave the decision to the token's scopes. */
export type QueuesGuard = (ask: {
  readonly caller: Caller;
  readonly queue: string;
  readonly use: QueueUse;
}) => boolean | undefined;

const service = "queues";

/** Decides what clients may do. The methods whose names begin with `demand` throw `AccessDeniedError`. */
export class Permissions {
  readonly #guard: QueuesGuard | undefined;

  constructor(guard: QueuesGuard | undefined) {
    this.#guard = guard;
  }

  allows(caller: Caller, queue: string, use: QueueUse): boolean {
    return this.#guard?.({ caller, queue, use }) ?? caller.access.allows(service, rightFor(use), queue);
  }

  demand(caller: Caller, queue: string, use: QueueUse): void {
    if (this.allows(caller, queue, use)) return;
    if (!caller.access.allows(service, rightFor(use), queue)) throw denied(service, rightFor(use), queue);
    throw new AccessDeniedError(
      `The name ${queue} is reserved, and the client's token does not allow using that queue. Choose another name.`,
    );
  }

  /** For calls that name no queue. */
  demandAny({ access }: Caller, right: "read" | "write"): void {
    if (access.prefixes(service, right).length === 0) throw denied(service, right, "");
  }

  /** A queue gets a copy of all that is published under its subjects. So the token must allow reading names that begin like them. */
  demandSubject({ access }: Caller, pattern: string): void {
    access.demand(service, "read", pattern.replace(/(?<=^|\.)[*#](\..*)?$/s, ""));
  }
}

const rightFor = (use: QueueUse): "read" | "write" => (use === "read" ? "read" : "write");
