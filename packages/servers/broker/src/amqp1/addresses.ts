import type { AmqpError as LinkError } from "rhea";
import type { Vhost } from "../core/model.ts";
import { replyTo } from "../core/publishing/publishing.ts";

/** The target of a link's address: an existing queue, a queue that is declared if it is missing, or an exchange. */
export type LinkAddress =
  | { readonly queue: string; readonly autoDeclare: boolean }
  | { readonly exchange: string; readonly key: string | undefined };

/** Parses RabbitMQ 4's `/queues/NAME` and `/exchanges/NAME/KEY`, or a plain queue name. Returns undefined for anything else. */
export function parseAddress(address: unknown): LinkAddress | undefined {
  if (typeof address !== "string" || address === "") return undefined;
  const [, kind, name, key, more] = address.startsWith("/") ? address.split("/") : [];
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
