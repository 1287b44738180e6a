import { randomBytes } from "node:crypto";

/** A new connection's routing id: `!`, 126 random bits, and `2`. Only the two ends know it, so a proof can be bound to it. */
export function newRoutingId(): string {
  return `!${randomBytes(16).toString("base64url").slice(0, 21)}2`;
}

/** Whether the routing id is that of a Coterie peer, and not of some other ZeroMQ program. */
export function beginsWithHello(routingId: string): boolean {
  return routingId.at(-23) === "!" && routingId.endsWith("2");
}
