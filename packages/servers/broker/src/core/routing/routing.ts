import type { Table } from "../../amqp/table.ts";
import type { Message } from "../message.ts";
import type { Queue, Vhost } from "../model.ts";
import type { State } from "../state.ts";
import { delayedType, Exchange, hashType } from "./exchange.ts";
import { delayOf } from "./headers.ts";

export type Publish = Pick<Message, "exchange" | "key" | "properties" | "body" | "blindKeys" | "ownDeaths">;

/** The queues that a message is routed to, without duplicates. Exchanges that delay the message are added to `delaying`. */
export function route(
  { rules }: State,
  vhost: Vhost,
  from: Exchange,
  keys: readonly string[],
  headers: () => Table,
  delaying?: Exchange[],
  properties?: Uint8Array,
  isFromMqtt = false,
): Iterable<Queue> {
  // The most common case: the default exchange and one queue.
  if (from.name === "" && keys.length === 1) {
    const queue = vhost.queues.get(keys[0]!);
    return queue === undefined ? [] : [queue];
  }
  const queues = new Set<Queue>();
  // The loop also visits exchanges that are added while it runs. Even in a cycle, each exchange is visited only once.
  const exchanges = new Set([from]);
  for (const exchange of exchanges) {
    if (delaying !== undefined && exchange.settings.type === delayedType && delayOf(headers()) > 0) {
      delaying.push(exchange);
      continue;
    }
    let isRouted = false;
    // A hash chooses one binding, so the keys of CC and BCC do not count.
    for (const key of exchange.routing === hashType ? keys.slice(0, 1) : keys) {
      // Every queue is bound to the default exchange by its name.
      const named = exchange.name === "" ? vhost.queues.get(key) : undefined;
      if (named !== undefined) queues.add(named);
      isRouted ||= named !== undefined;
      for (const { target } of exchange.route(rules, key, headers, properties, isFromMqtt)) {
        isRouted = true;
        if (target instanceof Exchange) exchanges.add(target);
        else queues.add(target as Queue);
      }
    }
    const { alternate } = exchange;
    const next = isRouted || alternate === undefined ? undefined : vhost.exchanges.get(alternate);
    if (next !== undefined) exchanges.add(next);
  }
  return queues;
}

/** Adds a message to a queue. Returns false if the queue is full and rejects new messages. */
export function enqueue(
  state: State,
  queue: Queue,
  { exchange, key, properties, body, blindKeys, ownDeaths }: Publish,
  { expiryMs, priority }: { readonly expiryMs: number; readonly priority: number },
): boolean {
  const { overflow, lengthMax, bytesMax, ttlMs, priorityMax } = queue.settings;
  const { isStream } = queue;
  const isFull = queue.size >= lengthMax || queue.bytes + body.length > bytesMax;
  if (isFull && overflow !== "drop-head") return false;
  queue.push(
    {
      exchange,
      key,
      properties,
      body,
      priority: Math.min(priority, priorityMax),
      expiresAt: isStream ? Number.POSITIVE_INFINITY : state.expiryTime + Math.min(ttlMs, expiryMs),
      returns: 0,
      failures: 0,
      blindKeys: isStream ? undefined : blindKeys,
      ownDeaths: isStream ? undefined : ownDeaths,
      appended: isStream ? { time: Math.floor(state.time), wall: state.wall } : undefined,
    },
    state.expiresInAnyOrder(queue),
  );
  if (isStream) queue.wakeConsumers();
  queue.totals.published++;
  state.changedQueues.add(queue);
  return true;
}
