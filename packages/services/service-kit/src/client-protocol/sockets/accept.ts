import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { errorText } from "@coterie/node-kit";
import type { Carrier } from "../carrier.ts";
import { AccessDeniedError } from "../errors.ts";
import { frameBytesMax } from "../frames.ts";
import { subprotocol, webSocketCarrier } from "./web-socket.ts";

/** Serves an admitted client. It may return a function, which is called when the socket has closed. */
type Serve = (carrier: Carrier) => (() => void) | undefined;

/** Undefined without the header Authorization. Throws `AccessDeniedError`. */
export function bearerTokenOf({ headers: { authorization } }: IncomingMessage): string | undefined {
  if (authorization === undefined) return undefined;
  const token = /^Bearer +([!-~]+)$/i.exec(authorization)?.[1];
  if (token === undefined) throw new AccessDeniedError("Send the token as Authorization: Bearer TOKEN.");
  return token;
}

/**
 * Takes the arguments of an HTTP server's event `upgrade`. `admit` throws `AccessDeniedError` to refuse the client, and any other
 * error to send it to another node.
 */
export function acceptWebSocket(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  admit: () => Promise<Serve>,
): void {
  // Node has removed its own listener, so a reset by the client would end the process.
  socket.on("error", () => {});
  const accept = async (): Promise<void> => {
    const serve = await admit();
    const { WebSocketServer } = await import("ws");
    const options = { noServer: true, clientTracking: false, perMessageDeflate: false };
    const server = new WebSocketServer({
      ...options,
      maxPayload: frameBytesMax,
      handleProtocols: () => subprotocol,
    });
    server.handleUpgrade(request, socket, head, (opened) => {
      const onClosed = serve(webSocketCarrier(opened, () => socket));
      if (onClosed) opened.once("close", onClosed);
    });
  };
  accept().catch((error: unknown) => {
    const status = error instanceof AccessDeniedError ? "401 Unauthorized" : "503 Service Unavailable";
    const reason = errorText(error).replaceAll(/[^ -~]/g, " ");
    const headers = `Coterie-Error: ${reason}\r\nConnection: close\r\nContent-Length: 0`;
    socket.end(`HTTP/1.1 ${status}\r\n${headers}\r\n\r\n`, () => socket.destroy());
  });
}
