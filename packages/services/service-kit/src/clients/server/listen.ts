import { errorText } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { acceptWebSocket, bearerTokenOf } from "../../client-protocol/sockets/accept.ts";
import { isConnectRequest } from "../../client-protocol/sockets/web-socket.ts";
import { listenOn } from "../../server-shell/node/listen.ts";
import { type Listener, listenerKey } from "./options.ts";

const connectionsMax = 10_000;
/** How long a connection may take to show its token. */
const handshakeMs = 10_000;

/** Takes the option `listen`. Throws `OptionError`. */
export function listenerOf(listen: unknown): Listener {
  if (listenerKey in Object(listen)) return (listen as { readonly [listenerKey]: Listener })[listenerKey];
  const [, ipv6, name, port] = /^(?:(?:\[(.+)\]|([^:/]+)):)?(\d+)$/.exec(String(listen)) ?? [];
  if (!(Number(port) <= 65_535))
    throw new OptionError(`listen must be a port or HOST:PORT, such as 0.0.0.0:7300, not ${String(listen)}.`);
  return webSocketListener(Number(port), ipv6 ?? name ?? "127.0.0.1");
}

function webSocketListener(port: number, address: string): Listener {
  return async (gateway, accessOf) => {
    const { createServer } = await import("node:http");
    const limits = {
      requestTimeout: handshakeMs,
      headersTimeout: handshakeMs,
      connectionsCheckingInterval: handshakeMs,
    };
    const server = createServer(limits, (_, response) =>
      response.writeHead(404, { connection: "close" }).end(),
    );
    server.maxConnections = connectionsMax;
    server.on("upgrade", (request, socket, head) =>
      acceptWebSocket(request, socket, head, async () => {
        if (!isConnectRequest(request)) throw new Error("There is no gateway at this path.");
        const access = accessOf(bearerTokenOf(request));
        return (carrier) => void gateway.accept(carrier, access, request.socket.remoteAddress);
      }),
    );
    const url = `http://${await listenOn(server, port, address)}`;
    server.on("error", (error) => gateway.host.warn(`A client could not connect: ${errorText(error)}`));
    return {
      url,
      [Symbol.asyncDispose]() {
        const closed = server[Symbol.asyncDispose]();
        server.closeAllConnections();
        return closed;
      },
    };
  };
}
