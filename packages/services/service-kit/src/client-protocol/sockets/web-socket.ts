import { randomInt } from "node:crypto";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { Patience } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { WebSocket } from "ws";
import type { Carrier } from "../carrier.ts";
import { AccessDeniedError } from "../errors.ts";
import { sharedLookup } from "./name-lookup.ts";

/** The path of a gateway's WebSocket below its URL, and the name of its subprotocol. */
const connectPath = "/coterie/v1/connect";
export const subprotocol = "coterie.v1";

export const isConnectRequest = ({ url }: { readonly url?: string | undefined }): boolean =>
  url?.split("?")[0]?.endsWith(connectPath) === true;

/** Undefined unless the text is a gateway's address. It must not contain a token, because messages show it. */
export function gatewayUrl(text: string): URL | undefined {
  const url = URL.parse(text.replace(/^(?=[^/@]+:\d+$)/, "http://"));
  return url && /^(http|ws)s?:$/.test(url.protocol) && !url.username && !url.password && !url.hash
    ? url
    : undefined;
}

/** How long a closing handshake may take. */
const closeMs = 2_000;
/** If a name has several addresses, Node gives up on one after this time, even if its link is only long. */
const addressMs = 500;

/** `streamOf` returns the connection below the open WebSocket. */
export function webSocketCarrier(socket: WebSocket, streamOf: () => Duplex | undefined): Carrier {
  let isClosed = false;
  let problem = "the node has closed the connection";
  socket.on("error", (error) => {
    problem = error.message;
  });
  return {
    listen(listener) {
      let hasFrame = false;
      socket.on("message", (frame) => {
        hasFrame = true;
        if (!isClosed) listener.frame(frame as Buffer);
      });
      // This runs after the listener of `ws`. Bun reads the connection by itself.
      if (!process.versions.bun)
        streamOf()?.on("data", () => {
          if (!hasFrame && !isClosed) listener.bytes?.();
          hasFrame = false;
        });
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
): (signal: AbortSignal, token?: string) => Promise<Carrier> {
  if (/^1\.[0-3]\./.test(process.versions.bun ?? ""))
    emitWarning(
      `On Bun ${process.versions.bun}, a client runs until you close it, and reports a wrong token as a timeout. Install Bun 1.5 or later.`,
    );
  // Many clients with the same list spread over its nodes.
  let next = randomInt(urls.length);
  const lookup = sharedLookup(randomInt(2 ** 16), urls);
  const patience = new Patience(addressMs, 8 * addressMs);
  return async (signal, token) => {
    const url = new URL(urls[next++ % urls.length]!);
    url.pathname = url.pathname.replace(/\/*$/, connectPath);
    const { WebSocket } = await import("ws");
    signal.throwIfAborted();
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const connecting = { lookup, autoSelectFamilyAttemptTimeout: patience.ms };
    const socket = new WebSocket(url, subprotocol, {
      ...connecting,
      headers,
      perMessageDeflate: false,
      maxPayload: 2 ** 30,
    });
    let stream: Socket | undefined;
    const carrier = webSocketCarrier(socket, () => stream);
    signal.addEventListener("abort", () => socket.terminate());
    return new Promise((resolve, reject) => {
      // The link keeps the process running for as long as it has work.
      socket.once("upgrade", (response) => {
        stream = response.socket;
        stream?.unref();
      });
      socket.once("open", () => {
        // Bun replaces `ws` with its own module, whose response has no socket.
        if (process.versions.bun) (socket as { _socket?: Socket })._socket?.unref?.();
        resolve(carrier);
      });
      socket.once("error", (error: NodeJS.ErrnoException) => {
        if (error instanceof AggregateError && error.errors.some(({ code }) => code === "ETIMEDOUT"))
          patience.expired(connecting.autoSelectFamilyAttemptTimeout);
        reject(new Error(`${url.origin}: ${error.message || error.code}`));
      });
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
