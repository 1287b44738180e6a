import type { AmqpError as LinkError } from "rhea";
import type { Vhost } from "../core/model.ts";
import { replyTo } from "../core/publishing/publishing.ts";

/** The target of a link's address: an existing queue, a queue that is declared if it is missing, or an exchange. */
export type LinkAddress =
  | { readonly queue: string; readonly autoDeclare: boolean }
  | { readonly exchange: string; readonly key: string | undefined };

export const nameBytesMax = 255;

/** Whether AMQP 0-9-1 can encode a name, a key or a property without cutting it. */
export function isShort(text: string): boolean {
  return Buffer.byteLength(text) <= nameBytesMax;
}

/** RabbitMQ 3's addresses. As a plain name, such an address would collect its messages in a new queue. */
const earlierFormat = /^\/(exchange|topic|amq\/queue)\//;

/** Parses `/queues/NAME`, `/exchanges/NAME/KEY`, `/queue/NAME` or a plain queue name. Returns undefined for anything else. */
export function parseAddress(address: unknown, vhost: Vhost | undefined): LinkAddress | undefined {
  if (typeof address !== "string" || address === "" || earlierFormat.test(address)) return undefined;
  const parsed = split(address, vhost);
  if (parsed === undefined) return undefined;
  return ("queue" in parsed ? [parsed.queue] : [parsed.exchange, parsed.key ?? ""]).every(isShort)
    ? parsed
    : undefined;
}

function split(address: string, vhost: Vhost | undefined): LinkAddress | undefined {
  const [, kind, name, key, more] = address.startsWith("/") ? address.split("/") : [];
  // 1.x has declared a queue with the whole address as its name, which may still have messages.
  if (kind === "queue" && name && key === undefined && !vhost?.queues.has(address))
    return { queue: name.replaceAll("%2F", "/"), autoDeclare: true };
  if (kind !== "queues" && kind !== "exchanges") return { queue: address, autoDeclare: true };
  if (!name || more !== undefined || (kind === "queues" && key !== undefined)) return undefined;
  try {
    if (kind === "queues") return { queue: decodeURIComponent(name), autoDeclare: false };
    return {
      exchange: decodeURIComponent(name),
      key: key === undefined ? undefined : decodeURIComponent(key),
    };
  } catch {
    return undefined;
  }
}

/** The error for a link to a queue or an exchange that does not exist. */
export function missingTarget(
  vhost: Vhost | undefined,
  address: LinkAddress | undefined,
): LinkError | undefined {
  if (address === undefined) return undefined;
  const isFound =
    "queue" in address
      ? address.autoDeclare || address.queue.startsWith(replyTo) || vhost?.queues.has(address.queue)
      : vhost?.exchanges.has(address.exchange);
  const what = "queue" in address ? `queue '${address.queue}'` : `exchange '${address.exchange}'`;
  return isFound
    ? undefined
    : { condition: "amqp:not-found", description: `no ${what} in vhost '${vhost?.name}'` };
}
