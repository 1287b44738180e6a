import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import type { ListenerCertificates } from "@coterie/service-kit/internal/node";
import type { Admission } from "./admission.ts";
import type { Call } from "./grpc/call.ts";
import { Connection } from "./grpc/connection.ts";
import type { TlsOptions } from "./options.ts";

export interface ListenOptions {
  readonly address: string;
  readonly port: number;
  readonly tls: TlsOptions | null;
  readonly requestBytesMax: number;
}

/** The start of an HTTP/2 connection. No HTTP/1 request starts with it. */
const http2Start = "PRI ";
/** How long a client may take to send its first bytes. */
const firstBytesMs = 10_000;
/** How long a connection may wait for admission. Its unread bytes hide that the client has left. gRPC gives up at this time too. */
const heldMs = 20_000;

export interface Listener extends AsyncDisposable {
  readonly port: number;
  /** The bytes of all connections so far. */
  traffic(): { readonly received: number; readonly sent: number };
}

/** Listens for gRPC and for HTTP/1 on the same port, as etcd does. Without `serve`, the port serves only HTTP/1. */
export async function listen(
  serve: ((call: Call) => void) | null,
  plain: RequestListener,
  { address, port, tls, requestBytesMax }: ListenOptions,
  certificates: ListenerCertificates,
  admission?: Admission,
): Promise<Listener> {
  const http = createHttpServer(plain);
  const open = new Set<Socket>();
  const closed = { received: 0, sent: 0 };
  const count = (sum: typeof closed, socket: Socket): void => {
    sum.received += socket.bytesRead;
    sum.sent += socket.bytesWritten ?? 0;
  };
  const accept = (socket: Socket): void => {
    open.add(socket);
    socket.once("close", () => {
      open.delete(socket);
      count(closed, socket);
    });
    // A broken connection is not a server error.
    socket.on("error", () => {});
    socket.setTimeout(firstBytesMs, () => socket.destroy());
    const detectProtocol = (): void => {
      const head: Buffer | null = socket.read(http2Start.length);
      if (head === null) return void socket.once("readable", detectProtocol);
      socket.unshift(head);
      socket.setTimeout(0);
      if (serve === null || head.toString("latin1") !== http2Start)
        return void http.emit("connection", socket);
      const certificate = tls?.clientCa ? certificateName(socket as TLSSocket) : undefined;
      // gRPC clients use other members until this one answers their greeting.
      const admit = (): void => {
        socket.setTimeout(0);
        new Connection(socket, { messageBytesMax: requestBytesMax, certificate, serve });
      };
      if (admission === undefined) return admit();
      socket.setTimeout(heldMs);
      socket.once("close", admission.whenOpen(admit));
    };
    detectProtocol();
  };
  const listener =
    tls === null
      ? createServer({ noDelay: true }, accept)
      : createSecureListener(certificates, tls, serve !== null, accept);
  await new Promise<void>((resolve, reject) => {
    listener.once("error", reject);
    listener.listen(port, address, resolve);
  });
  return {
    port: (listener.address() as { port: number }).port,
    traffic() {
      const sum = { ...closed };
      for (const socket of open) count(sum, socket);
      return sum;
    },
    async [Symbol.asyncDispose]() {
      const ended = new Promise((resolve) => listener.close(resolve));
      for (const socket of open) socket.destroy();
      await ended;
    },
  };
}

function createSecureListener(
  certificates: ListenerCertificates,
  tls: TlsOptions,
  hasGrpc: boolean,
  accept: (socket: Socket) => void,
) {
  const { clientCa, ciphers, minVersion, maxVersion } = tls;
  // The first protocol that the client offers too is chosen. gRPC offers only h2. Other clients offer both, and need HTTP/1.
  const ALPNProtocols = hasGrpc ? ["http/1.1", "h2"] : ["http/1.1"];
  const options = { ciphers, minVersion, maxVersion, ALPNProtocols, requestCert: clientCa !== undefined };
  return certificates.secure(tls, options, (all) =>
    createTlsServer(all, (socket) => accept(socket.setNoDelay(true))),
  );
}

function certificateName(socket: TLSSocket): string | undefined {
  const { CN } = socket.getPeerCertificate().subject ?? {};
  return Array.isArray(CN) ? CN[0] : CN;
}
