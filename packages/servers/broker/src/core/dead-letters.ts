import { type Properties, readProperties } from "../amqp/properties.ts";
import { shortened, type Table, type Value } from "../amqp/table.ts";
import { edited } from "./editing.ts";
import type { Message } from "./message.ts";
import type { Queue } from "./model.ts";
import { delay, delayedBytesMax } from "./routing/delaying.ts";
import type { Exchange } from "./routing/exchange.ts";
import { enqueue, type Publish, route } from "./routing/routing.ts";
import { countValue } from "./rules.ts";
import type { State } from "./state.ts";

type Reason = "rejected" | "expired" | "maxlen" | "delivery_limit" | "format";

/** A message to dead-letter. If the queue has rejected the message, it was never in the queue. */
export type DeadLetter = Publish & Pick<Message, "priority">;

const nothing: Table = new Map();

/** Publishes a message to the queue's dead-letter exchange, if the queue has one. This is part of the current log entry. */
export function deadLetter(state: State, queue: Queue, message: DeadLetter, reason: Reason): void {
  const { deadLetterExchange, deadLetterKey } = queue.settings;
  if (deadLetterExchange === undefined) return;
  const exchange = queue.vhost.exchanges.get(deadLetterExchange);
  if (exchange === undefined) return;
  const known = readProperties(message.properties);
  const { headers = nothing } = known;
  const deaths = deathsOf(headers);
  const deathsNow = withDeath(state, deaths, queue, message, reason, known);
  // The entries that the publisher has sent cannot form a cycle. They are behind all others.
  const earlier = deaths.slice(0, message.ownDeaths ?? 0);
  const ownDeaths =
    state.rules >= 5 ? 1 + earlier.filter((one) => !isAt(one, queue, reason)).length : undefined;
  const death = { exchange: message.exchange, queue: queue.name, reason };
  const headersOf = (which: "first" | "last"): readonly (readonly [string, Value])[] =>
    Object.entries(death).map(([name, value]) => [`x-${which}-death-${name}`, value]);
  const first = deaths.length === 0 ? headersOf("first") : [];
  const last = state.rules === 0 ? [] : headersOf("last");
  // The queue's own routing key replaces all keys of the message.
  const keepsKeys = deadLetterKey === undefined;
  const properties = edited(state.rules, message.properties, {
    expiration: undefined,
    headers: [...first, ...last, ["x-death", deathsNow]],
  });
  const key = deadLetterKey ?? message.key;
  const blindKeys = keepsKeys && message.blindKeys?.length ? message.blindKeys : undefined;
  const keys = keepsKeys ? [key, ...carbonCopies(headers), ...(blindKeys ?? [])] : [key];
  const letter = { exchange: deadLetterExchange, key, properties, body: message.body, blindKeys, ownDeaths };
  // A dead letter cannot be refused. If there is no room to delay it, it is routed at once.
  const delaying: Exchange[] | undefined = state.delayed.bytes < delayedBytesMax ? [] : undefined;
  const targets = route(state, queue.vhost, exchange, keys, () => headers, delaying, properties);
  for (const delayed of delaying ?? []) delay(state, queue.vhost, delayed, letter, keys);
  for (const target of targets) {
    // Drops the message if it would otherwise circulate between queues forever.
    if (isCycle(deathsNow.slice(0, ownDeaths), target.name)) continue;
    enqueue(state, target, letter, {
      expiryMs: Number.POSITIVE_INFINITY,
      priority: message.priority,
    });
  }
}

function deathsOf(headers: Table): readonly Table[] {
  const deaths = headers.get("x-death");
  return Array.isArray(deaths) ? deaths.filter((death): death is Table => death instanceof Map) : [];
}

function carbonCopies(headers: Table): readonly string[] {
  const copies = headers.get("CC");
  return Array.isArray(copies) ? copies.filter((copy) => typeof copy === "string") : [];
}

function isAt(death: Table, queue: Queue, reason: Reason): boolean {
  return death.get("queue") === queue.name && death.get("reason") === reason;
}

/** The `x-death` header: one entry for each queue and reason, the latest first. */
function withDeath(
  state: State,
  deaths: readonly Table[],
  queue: Queue,
  message: DeadLetter,
  reason: Reason,
  { expiration, headers = nothing }: Pick<Properties, "expiration" | "headers">,
): readonly Table[] {
  const before = deaths.find((death) => isAt(death, queue, reason));
  const known = before?.get("count");
  const counted = typeof known === "bigint" ? shortened(known) : known;
  const count = countValue(state.rules, typeof counted === "number" ? counted + 1 : 1);
  const death: Table =
    before === undefined
      ? new Map<string, Value>([
          ["count", count],
          ["reason", reason],
          ["queue", queue.name],
          ["time", new Date(state.wall)],
          ["exchange", message.exchange],
          ["routing-keys", [message.key, ...carbonCopies(headers)]],
          ...(expiration === undefined ? [] : [["original-expiration", expiration] as const]),
        ])
      : new Map([...before, ["count", count]]);
  return [death, ...deaths.filter((other) => !isAt(other, queue, reason))];
}

/** Whether a message has been in this queue before, and no client has rejected it since. */
function isCycle(deaths: readonly Table[], queue: string): boolean {
  const at = deaths.findIndex((death) => death.get("queue") === queue);
  return at >= 0 && deaths.slice(0, at + 1).every((death) => death.get("reason") !== "rejected");
}
