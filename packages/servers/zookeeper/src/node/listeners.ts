import { once } from "node:events";
import { Server as HttpServer } from "node:http";
import { type AddressInfo, createServer, type Socket, type Server as TcpServer } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import type { Host } from "@coterie/node-kit";
import { ListenerCertificates } from "@coterie/service-kit/internal/node";
import { ZooKeeperOptionError } from "../errors.ts";
import type { ZooKeeperTlsOptions } from "../options.ts";
import { subjectOf } from "../tls/subject.ts";

/** `subject`: the name in the client's verified certificate. */
export type Admit = (socket: Socket, subject?: string) => void;

type Name = "plain" | "tls" | "admin" | "prometheus";

/** How long a client may take for the handshake of TLS, and then to request a session. */
export const handshakeMs = 10_000;

/** The open ports of a server. */
export class Listeners {
  readonly #open: Map<Name, TcpServer> = new Map();
  readonly certificates: ListenerCertificates;

  constructor(host: Host) {
    this.certificates = new ListenerCertificates(host);
  }

  async open(name: Name, listener: TcpServer, port: number, address: string): Promise<void> {
    await once(listener.listen(port, address), "listening");
    this.#open.set(name, listener);
  }

  addressOf(name: Name): string | undefined {
    const bound = this.#open.get(name)?.address() as AddressInfo | null | undefined;
    if (!bound) return undefined;
    return bound.family === "IPv6" ? `[${bound.address}]:${bound.port}` : `${bound.address}:${bound.port}`;
  }

  close(): void {
    this.certificates[Symbol.dispose]();
    for (const listener of this.#open.values()) {
      listener.close();
      if (listener instanceof HttpServer) listener.closeAllConnections();
    }
  }
}

export const plainListener = (admit: Admit): TcpServer => createServer((socket) => admit(socket));

/** Throws `ZooKeeperOptionError`. */
export function tlsListener(
  options: ZooKeeperTlsOptions,
  certificates: ListenerCertificates,
  admit: Admit,
): TcpServer {
  const {
    port: _port,
    address: _address,
    source: _source,
    clientCa,
    clientAuth = "need",
    ...context
  } = options;
  const requestCert = clientCa !== undefined;
  try {
    const settings = {
      ...context,
      requestCert,
      rejectUnauthorized: requestCert && clientAuth !== "want",
      handshakeTimeout: handshakeMs,
    };
    const listener = certificates.secure(options, settings, (all) => createTlsServer(all));
    listener.on("tlsClientError", (_error, socket) => socket.destroy());
    return listener.on("secureConnection", (socket) => {
      const certificate = requestCert ? socket.getPeerX509Certificate() : undefined;
      const subject = certificate && socket.authorized ? readSubject(certificate.raw) : undefined;
      const isAnonymous = certificate === undefined && (!requestCert || clientAuth === "want");
      if (listener.listening && (isAnonymous || subject !== undefined)) admit(socket, subject);
      else socket.destroy();
    });
  } catch (cause) {
    throw new ZooKeeperOptionError(`tls cannot be used: ${(cause as Error).message}`, { cause });
  }
}

/** OpenSSL also accepts some certificates that are not strictly in DER. */
function readSubject(certificate: Buffer): string | undefined {
  try {
    return subjectOf(certificate);
  } catch {
    return undefined;
  }
}
