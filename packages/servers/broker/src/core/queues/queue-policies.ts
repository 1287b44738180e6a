import type { Access } from "../access/access.ts";
import type { Queue, Vhost } from "../model.ts";
import type { Exchange } from "../routing/exchange.ts";
import { ageMsOf, type QueueSettings } from "./queue-settings.ts";

/** The parts of the broker's state that policies use. */
interface PolicyState {
  readonly access: Access;
  readonly time: number;
  readonly changedQueues: Set<Queue>;
}

type Definition = Readonly<Record<string, unknown>>;

/** Applies the current policies to all queues and exchanges of a vhost. Messages in a queue keep their expiry. */
export function applyPolicies(state: PolicyState, vhost: Vhost): void {
  for (const exchange of vhost.exchanges.values()) applyExchangePolicy(state, vhost, exchange);
  for (const queue of vhost.queues.values()) {
    const { expiresMs } = queue.settings;
    applyQueuePolicy(state, queue);
    // The time without use begins again, so that a new policy does not delete a queue at once.
    if (queue.settings.expiresMs !== expiresMs) queue.usedAt = state.time;
    state.changedQueues.add(queue);
  }
}

export function applyExchangePolicy({ access }: PolicyState, vhost: Vhost, exchange: Exchange): void {
  if (exchange.name === "") return;
  const { definition } = access.policies.of(vhost.name, exchange.name, "exchange");
  exchange.policyAlternate = text(definition["alternate-exchange"]);
}

export function applyQueuePolicy({ access }: PolicyState, queue: Queue): void {
  const { declared, vhost, name, flags } = queue;
  const { definition } = access.policies.of(vhost.name, name, declared.type);
  queue.settings =
    declared.type === "stream"
      ? streamSettings(declared, definition)
      : mergedSettings(declared, definition, flags.arguments.has("x-overflow"));
}

// RabbitMQ's precedence: the lower limit applies. Of two names, the argument applies. The exceptions are marked.

function mergedSettings(declared: QueueSettings, policy: Definition, hasOverflow: boolean): QueueSettings {
  const isQuorum = declared.type === "quorum";
  const lower = (argument: number, key: string): number => Math.min(argument, limit(policy[key]) ?? argument);
  return {
    ...declared,
    ttlMs: lower(declared.ttlMs, "message-ttl"),
    expiresMs: lower(declared.expiresMs, "expires"),
    lengthMax: lower(declared.lengthMax, "max-length"),
    bytesMax: lower(declared.bytesMax, "max-length-bytes"),
    deliveryLimit: isQuorum ? lower(declared.deliveryLimit, "delivery-limit") : declared.deliveryLimit,
    // In a quorum queue, the policy applies.
    overflow: (isQuorum || !hasOverflow ? text(policy.overflow) : undefined) ?? declared.overflow,
    deadLetterExchange: declared.deadLetterExchange ?? text(policy["dead-letter-exchange"]),
    deadLetterKey: declared.deadLetterKey ?? text(policy["dead-letter-routing-key"]),
  };
}

/** In a stream, the policy applies. */
function streamSettings(declared: QueueSettings, policy: Definition): QueueSettings {
  return {
    ...declared,
    bytesMax: limit(policy["max-length-bytes"]) ?? declared.bytesMax,
    ageMsMax: ageMsOf(policy["max-age"]) ?? declared.ageMsMax,
  };
}

/** A negative number sets no limit. */
function limit(value: unknown): number | undefined {
  return typeof value === "number" && value >= 0 ? value : undefined;
}

function text(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}
