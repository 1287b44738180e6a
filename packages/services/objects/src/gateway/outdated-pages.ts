import type { IncomingMessage } from "node:http";
import type { Host } from "@coterie/node-kit";
import { POLICY } from "@coterie/node-kit/web-server";
import type { WebSocket } from "ws";
import { PROTOCOL } from "../client/wire.ts";

/** A page of 1.x shows the reason of the close code `POLICY`, and stops. A reason has at most 123 bytes. */
const REASON =
  "This page has Coterie 1.x, and the server 2.0. Reload the page. If that does not help, upgrade its @coterie/objects.";
const ADDRESSES_MAX = 100;

/** Returns a function that closes the socket of a page of 1.x, and says whether it has. No message of such a page is read. */
export function refuseOutdated(host: Host): (socket: WebSocket, request: IncomingMessage) => boolean {
  const reported = new Set<string | undefined>();
  return (socket, request) => {
    if (request.headers["sec-websocket-protocol"]?.split(/ *, */).includes(PROTOCOL)) return false;
    const address = request.socket.remoteAddress;
    if (reported.size < ADDRESSES_MAX && !reported.has(address)) {
      const rest = reported.add(address).size === ADDRESSES_MAX ? " Further addresses are not reported." : "";
      host.warn(
        `A page at ${address} was refused, because it has @coterie/objects of Coterie 1.x. Upgrade the page, and reload it. See "From 1.x" in the manual's page on upgrades.${rest}`,
      );
    }
    socket.close(POLICY, REASON);
    return true;
  };
}
