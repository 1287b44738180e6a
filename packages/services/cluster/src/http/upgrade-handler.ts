import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import {
  declineUpgrade,
  isOnlyUpgradeListener,
  offersOtherThanWebSocket,
} from "@coterie/node-kit/web-server";
import { targetOf } from "./handler.ts";

export type UpgradeHandler = (request: IncomingMessage, socket: Duplex, head: Buffer) => boolean;

/** What HTTP clients offer by themselves: Java's and curl offer HTTP/2, and Apache's offers TLS (RFC 2817). */
const automaticOffers = /^(h2c?|HTTP|TLS)\b/i;

/** Returns the method `upgrade` of a cluster. `accept` takes a client's WebSocket. The application may have protocols of its own. */
export function upgradeHandler(accept: UpgradeHandler): UpgradeHandler {
  return function upgrade(request, socket, head) {
    const { upgrade: offer = "" } = request.headers;
    const isOrdinary =
      offersOtherThanWebSocket(request) && (automaticOffers.test(offer) || targetOf(request) !== undefined);
    if (!isOrdinary && accept(request, socket, head)) return true;
    if (!isOrdinary && !isOnlyUpgradeListener(request, upgrade)) return false;
    declineUpgrade(request, socket, head);
    return true;
  };
}
