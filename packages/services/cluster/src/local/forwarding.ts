// A process whose node is in a thread or in another process passes the HTTP requests of remote clients on to that node.
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import type { ClusterHandle } from "../cluster.ts";
import { connectLocally, type Endpoint } from "./local-socket.ts";

/** The node shows this address in its list of clients. */
const addressHeader = "coterie-remote-address";
const unavailable = "The node of this process is not running.";

const headersOf = ({ headers, socket }: IncomingMessage): IncomingMessage["headers"] => ({
  ...headers,
  [addressHeader]: socket.remoteAddress ?? "",
});

export async function forwardUpgrade(
  endpoint: Endpoint | undefined,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): Promise<void> {
  socket.on("error", () => {});
  const lines = Object.entries(headersOf(request)).map(([name, value]) => `${name}: ${value}\r\n`);
  const node = endpoint && (await connectLocally(endpoint, "http"));
  if (node === undefined)
    return void socket.end(
      `HTTP/1.1 503 Service Unavailable\r\nCoterie-Error: ${unavailable}\r\nContent-Length: 0\r\n\r\n`,
      () => socket.destroy(),
    );
  node.write(`${request.method} ${request.url} HTTP/1.1\r\n${lines.join("")}\r\n`, "latin1");
  node.write(head);
  pipeline(socket, node, () => {});
  pipeline(node, socket, () => socket.destroy());
}

/** Serves the one request on a connection of `forwardUpgrade`. */
export async function serveForwarded(node: ClusterHandle, socket: Socket): Promise<void> {
  const { createServer } = await import("node:http");
  const asReceived = (request: IncomingMessage): IncomingMessage => {
    Object.defineProperty(socket, "remoteAddress", {
      value: request.headers[addressHeader],
      configurable: true,
    });
    return request;
  };
  const server = createServer(() => socket.destroy());
  server.on(
    "upgrade",
    (request, _, head) => node.upgrade(asReceived(request), socket, head) || socket.destroy(),
  );
  server.emit("connection", socket);
  socket.resume();
}
