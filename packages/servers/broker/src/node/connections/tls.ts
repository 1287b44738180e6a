import type { Socket } from "node:net";
import { type TlsOptions as ServerOptions, TLSSocket } from "node:tls";
import type { TlsOptions } from "../../options.ts";

/** How long a TLS handshake may take. */
const handshakeTimeout = 10_000;

export function secureOptions({ clientCa }: TlsOptions): ServerOptions {
  return { handshakeTimeout, requestCert: clientCa !== undefined };
}

/** The subject of the client's valid certificate as RabbitMQ writes it (`CN=app,O=Example`), and its common name. */
export function certificateNames(socket: Socket): readonly string[] {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return [];
  const common = socket.getPeerCertificate().subject?.CN ?? [];
  // Node writes each part of the subject on its own line, escaped as in RFC 4514 but in the opposite order.
  const parts = socket.getPeerX509Certificate()?.subject?.replaceAll(" + ", "+").split("\n") ?? [];
  return [parts.toReversed().join(","), ...[common].flat().slice(0, 1)].filter((name) => name !== "");
}
