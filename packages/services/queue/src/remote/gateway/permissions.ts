import { type Caller, denied } from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";

/**
 * - `read`: counts, lists and messages. Needs a scope with the right `read`; the other uses need `write`, but `add` suffices for `put`.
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
/** A token with the right `add` may write to this service, and may read the queues. */
const adding = "queuesadd";

const mayAdd = ({ access }: Caller, name: string): boolean =>
  access.allows(service, "write", name) || access.allows(adding, "write", name);

export const mayAddAny = ({ access }: Caller): boolean =>
  access.prefixes(service, "write").length > 0 || access.prefixes(adding, "write").length > 0;

/** Whether the token may publish to queues that its scopes do not name. */
export const coversSubjects = ({ access }: Caller): boolean => access.prefixes(adding, "write").length > 0;

/** Decides what clients may do. The methods whose names begin with `demand` throw `AccessDeniedError`. */
export class Permissions {
  readonly #guard: QueuesGuard | undefined;

  constructor(guard: QueuesGuard | undefined) {
    this.#guard = guard;
  }

  allows(caller: Caller, queue: string, use: QueueUse): boolean {
    return this.#guard?.({ caller, queue, use }) ?? scopesAllow(caller, queue, use);
  }

  /** The first put needs its queue. Opening without options changes no queue that exists. */
  demandOpen(caller: Caller, queue: string, settings: object): void {
    const onlyCreates = Object.keys(settings).length === 0;
    if (onlyCreates && (this.#guard?.({ caller, queue, use: "open" }) ?? mayAdd(caller, queue))) return;
    this.demand(caller, queue, "open");
  }

  /** The right `add` for the subject suffices, because a publisher cannot know who subscribes. The error names none of the queues. */
  demandPublish(caller: Caller, subject: string, queues: readonly string[]): void {
    const isReserved = this.#guard?.({ caller, queue: subject, use: "put" }) !== undefined;
    if (!isReserved && caller.access.allows(adding, "write", subject)) return;
    if (mayAddAny(caller) && queues.every((queue) => this.allows(caller, queue, "put"))) return;
    const scope = isReserved ? "queues:write" : `queues:add:${subject.slice(0, 200)}`;
    throw new AccessDeniedError(
      `The client's token does not allow publishing under this subject. It needs a scope such as ${scope}, or a scope for each queue that subscribes.`,
    );
  }

  demand(caller: Caller, queue: string, use: QueueUse): void {
    if (this.allows(caller, queue, use)) return;
    if (this.#guard?.({ caller, queue, use }) === undefined) throw denied(service, rightFor(use), queue);
    throw new AccessDeniedError(
      `The name ${queue} is reserved, and the client's token does not allow using that queue. Choose another name. If Coterie uses the queue for you, give the token the scope queues:write.`,
    );
  }

  /** For calls that name no queue. */
  demandAny(caller: Caller, right: "read" | "add" | "write"): void {
    const isAllowed = right === "add" ? mayAddAny(caller) : caller.access.prefixes(service, right).length > 0;
    if (!isAllowed) throw denied(service, right === "read" ? "read" : "write", "");
  }

  /** A queue gets a copy of all that is published under its subjects. So the token must allow reading names that begin like them. */
  demandSubject({ access }: Caller, pattern: string): void {
    access.demand(service, "read", pattern.replace(/(?<=^|\.)[*#](\..*)?$/s, ""));
  }
}

const rightFor = (use: QueueUse): "read" | "write" => (use === "read" ? "read" : "write");

const scopesAllow = (caller: Caller, queue: string, use: QueueUse): boolean =>
  use === "put" ? mayAdd(caller, queue) : caller.access.allows(service, rightFor(use), queue);
