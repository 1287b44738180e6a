// A server that does not want an upgrade answers the request as usual (RFC 9110, section 7.8). But once a server has a listener
// for `upgrade`, Node.js passes every offer to it. Only the server's owner can change that.
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";

/** `_httpMessage` is the response that is being sent. */
type ServedSocket = Socket & {
  readonly server: Server | null;
  readonly _httpMessage?: ServerResponse | null;
};

/** Several listeners may decline one request, also from different copies of this package. */
const declined = Symbol.for("coterie.declinedUpgrade");
/** Node.js drops further headers, unless the server has `maxHeadersCount`. */
const headersMax = 1_000;

export function offersOtherThanWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade !== undefined && headers.upgrade.toLowerCase() !== "websocket";
}

/** Whether no other listener for `upgrade` could answer the request. */
export function isOnlyUpgradeListener({ socket }: IncomingMessage, listener: unknown): boolean {
  return (
    (socket as ServedSocket | undefined)?.server?.listeners("upgrade").every((one) => one === listener) ===
    true
  );
}

/** Takes the arguments of a server's event `upgrade`, and lets that server handle them as an ordinary request. */
export function declineUpgrade(request: IncomingMessage, stream: Duplex, head: Buffer): void {
  if (declined in request) return;
  Object.assign(request, { [declined]: true });
  const socket = request.socket as ServedSocket;
  const { server } = socket;
  if (!server?.listenerCount("request")) return refuseUpgrade(stream, "404 Not Found");
  // If the length were among the dropped headers, the body would be read as another request.
  if (request.rawHeaders.length / 2 >= (server.maxHeadersCount || headersMax))
    return refuseUpgrade(stream, "431 Request Header Fields Too Large");
  const ignore = (): void => {};
  stream.on("error", ignore);
  const serve = (): void => {
    if (!stream.writable) return;
    if (socket._httpMessage) return void socket._httpMessage.once("close", serve);
    if (stream !== socket) return serveParsed(server, request, stream);
    parseAgain(server, request, head);
    stream.off("error", ignore);
  };
  // A later listener may refuse the request, which must then have no effect.
  process.nextTick(serve);
}

/** Gives the connection back to the server, beginning with the same request without its offer. */
function parseAgain(server: Server, request: IncomingMessage, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders, socket } = request;
  const start = withFields(`${method} ${url} HTTP/${httpVersion}`, rawHeaders);
  socket.unshift(Buffer.concat([start, ...bodyOf(request), head]));
  // The response before this request may have started the timer for idle connections.
  socket.setTimeout(0);
  const event = "encrypted" in socket ? "secureConnection" : "connection";
  // The application's own listeners know this connection already.
  const ofNode = server.listeners(event).find(({ name }) => name === "connectionListener");
  if (ofNode) ofNode.call(server, socket);
  else server.emit(event, socket);
}

/** The body of a request that Node.js has parsed to its end, in the framing that its headers name. */
function bodyOf(request: IncomingMessage): Buffer[] {
  const pieces: Buffer[] = [];
  for (let piece = request.read(); piece !== null; piece = request.read()) pieces.push(piece);
  if (request.headers["transfer-encoding"] === undefined) return pieces;
  const chunks = pieces.flatMap((piece) => [`${piece.length.toString(16)}\r\n`, piece, "\r\n"]);
  return [...chunks.map((part) => Buffer.from(part)), withFields("0", request.rawTrailers)];
}

/** A line and the headers or trailers that follow it, without the offer. */
function withFields(line: string, raw: readonly string[]): Buffer {
  const fields = raw.flatMap((name, i) =>
    i % 2 === 0 && name.toLowerCase() !== "upgrade" ? [`${name}:${raw[i + 1]}\r\n`] : [],
  );
  return Buffer.from(`${line}\r\n${fields.join("")}\r\n`, "latin1");
}

/** Node.js is still parsing the request's body, so the request cannot be parsed again. It is its connection's last. */
function serveParsed(server: Server, request: IncomingMessage, stream: Duplex): void {
  const { socket, headers } = request;
  const response = new (process.getBuiltinModule("node:http").ServerResponse)(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once("finish", () => socket.destroySoon());
  socket.on("drain", () => response.emit("drain"));
  socket.once("end", () => stream.destroy()).once("close", () => request.destroy());
  if (headers.expect?.toLowerCase() === "100-continue") response.writeContinue();
  server.emit("request", request, response);
}

export function refuseUpgrade(socket: Duplex, status: string): void {
  // Node has removed its own listener, so a reset by the client would end the process.
  socket.on("error", () => {});
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () => socket.destroy());
}
