import { AmqpError } from "../../amqp/codes.ts";
import { readProperties } from "../../amqp/properties.ts";
import { edited } from "../editing.ts";
import type { Vhost } from "../model.ts";
import type { State } from "../state.ts";
import type { Exchange } from "./exchange.ts";
import { delayOf } from "./headers.ts";
import type { Publish } from "./routing.ts";

/** Delayed messages are in memory. This is not an option, because all members must have the same limit. */
export const delayedBytesMax = 268_435_456;

/** Throws `AmqpError` if there is no room for another delayed message. */
export function checkRoomToDelay({ delayed }: State): void {
  if (delayed.bytes >= delayedBytesMax)
    throw new AmqpError(
      406,
      `delayed messages take ${delayedBytesMax} bytes already: publish again when some are due`,
    );
}

/** Stores a message that has reached a delayed exchange, until its `x-delay` is over. */
export function delay(
  state: State,
  vhost: Vhost,
  exchange: Exchange,
  message: Publish,
  keys: readonly string[],
): void {
  const known = readProperties(message.properties);
  const delayMs = delayOf(known.headers!);
  // As in RabbitMQ, the header becomes negative. So the message is not delayed again, for instance as a dead letter.
  const properties = edited(state.rules, message.properties, { headers: [["x-delay", -delayMs]] });
  state.delayed.add({
    ...message,
    properties,
    position: (state.delayed.last?.position ?? 0) + 1,
    priority: known.priority ?? 0,
    expiresAt: state.time + state.wallOffset + delayMs,
    returns: 0,
    failures: 0,
    place: [vhost.name, exchange.name, keys],
  });
}
