import { randomInt } from "node:crypto";
import type { Socket } from "node:net";
import { emitWarning } from "@coterie/host";
import { AccessDeniedError, type Carrier } from "@coterie/service-kit/remote";
import type { WebSocket } from "ws";

/** The path of a gateway's WebSocket below its URL, and the name of its subprotocol. */
export const connectPath = "/coterie/v1/connect";
export const subprotocol = "coterie.v1";

export const isConnectRequest = ({ url }: { readonly url?: string | undefined }): boolean =>
  url?.split("?")[0]?.endsWith(connectPath) === true;

/** How long a closing handshake may take. */
const closeMs = 2_000;

export function webSocketCarrier(socket: WebSocket): Carrier {
  let isClosed = false;
  let problem = "the node has closed the connection";
  socket.on("error", (error) => {
    problem = error.message;
  });
  return {
    listen(listener) {
      socket.on("message", (frame) => isClosed || listener.frame(frame as Buffer));
      socket.once("close", () => isClosed || listener.closed(problem));
    },
    send: (frame) => socket.send(frame),
    get bufferedBytes() {
      return socket.bufferedAmount;
    },
    pause: (isPaused) => (isPaused ? socket.pause() : socket.resume()),
    close() {
      isClosed = true;
      socket.resume();
      socket.close();
      const timer = setTimeout(() => socket.terminate(), closeMs).unref();
      socket.once("close", () => clearTimeout(timer));
    },
  };
}

/** Returns a function that connects to one of these gateways, and to the next one on each call. */
export function webSocketDialer(
  urls: readonly URL[],
  token: string | undefined,
): (signal: AbortSignal) => Promise<Carrier> {
  if (/^1\.[0-3]\./.test(process.versions.bun ?? ""))
    emitWarning(
      `On Bun ${process.versions.bun}, a client runs until you close it, and reports a wrong token as a timeout. Install Bun 1.5 or later.`,
    );
  // Many clients with the same list spread over its nodes.
  let next = randomInt(urls.length);
  return async (signal) => {
    const url = new URL(urls[next++ % urls.length]!);
    url.pathname = url.pathname.replace(/\/*$/, connectPath);
    const { WebSocket } = await import("ws");
    signal.throwIfAborted();
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const socket = new WebSocket(url, subprotocol, {
      headers,
      perMessageDeflate: false,
      maxPayload: 2 ** 30,
    });
    const carrier = webSocketCarrier(socket);
    signal.addEventListener("abort", () => socket.terminate());
    return new Promise((resolve, reject) => {
      // The link keeps the process running for as long as it has work.
      socket.once("upgrade", (response) => response.socket?.unref());
      socket.once("open", () => {
        // Bun replaces `ws` with its own module, whose response has no socket.
        if (process.versions.bun) (socket as { _socket?: Socket })._socket?.unref?.();
        resolve(carrier);
      });
      socket.once("error", (error: NodeJS.ErrnoException) =>
        reject(new Error(`${url.origin}: ${error.message || error.code}`)),
      );
      socket.once("unexpected-response", (_, { statusCode, headers }) => {
        const reason = headers["coterie-error"];
        const isDenied = reason !== undefined && (statusCode === 401 || statusCode === 403);
        const advice = reason ?? "Is this the address of a gateway, and does the proxy pass on WebSockets?";
        const message = `${url.origin} has answered with status ${statusCode}. ${advice}`;
        reject(isDenied ? new AccessDeniedError(message) : new Error(message));
        socket.terminate();
      });
    });
  };
}
