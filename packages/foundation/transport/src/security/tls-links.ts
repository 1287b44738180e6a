import { constants } from "node:crypto";
import type { NetConnectOpts, Socket } from "node:net";
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from "node:tls";
import type { CertificateWatch, Pems } from "@coterie/node-kit/certificates";
import type { Clock } from "@coterie/ports";
import type { ZmqSettings } from "../options.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import { certificateProblem, watchCertificates } from "./certificates.ts";
import { fromZ85, sharedKeysOf } from "./keys.ts";
import { PreSharedKey } from "./pre-shared-key.ts";

/** Connects, and calls `proven` when the peer has proven that it is a member. Otherwise the socket closes. */
export type TlsDialer = (target: NetConnectOpts, proven: () => void) => Socket;

/** A client has proven that it is a member. */
type Accepted = (socket: TLSSocket, isCertified: boolean) => void;

const common: SecureContextOptions = {
  minVersion: "TLSv1.3",
  // OpenSSL uses Node's pre-shared keys only with SHA-256. It always adds an ephemeral key exchange to them.
  ciphers: "TLS_AES_128_GCM_SHA256",
  // No session can be resumed, so a reused session means that the pre-shared key was used.
  secureOptions: constants.SSL_OP_NO_TICKET,
  // The system's authorities are never trusted.
  ca: [],
};

/** Both ends of a transport's TLS handshakes, with the keys of its secrets and with its certificates. */
export class TlsLinks {
  readonly #settings: ZmqSettings;
  readonly #refused: RefusedPeers;
  readonly #keys: readonly PreSharedKey[];
  readonly #server: Server;
  readonly #keyContext = createSecureContext(common);
  #certificateContext: SecureContext | undefined;
  /** By the TCP socket. */
  readonly #waiting = new WeakMap<Socket, Accepted>();
  /** The first identity that each client has named, and its key. */
  readonly #offers = new WeakMap<TLSSocket, { identity: string; psk: Buffer | undefined }>();
  #certificates: CertificateWatch | undefined;

  /** Throws `InvalidOptionError` if the certificates cannot be used. */
  static async open(settings: ZmqSettings, refused: RefusedPeers, clock: Clock): Promise<TlsLinks> {
    const links = new TlsLinks(settings, refused);
    if (settings.certificates === undefined) return links;
    links.#certificates = await watchCertificates(settings.certificates, clock, (pems) => links.#use(pems));
    links.#use(links.#certificates.pems);
    return links;
  }

  private constructor(settings: ZmqSettings, refused: RefusedPeers) {
    this.#settings = settings;
    this.#refused = refused;
    this.#keys = sharedKeysOf(settings.security).map(({ tlsKey }) => new PreSharedKey(fromZ85(tlsKey)));
    this.#server = createServer(
      {
        ...common,
        requestCert: settings.certificates !== undefined,
        // A client with a pre-shared key has no certificate, so `#judge` decides.
        rejectUnauthorized: false,
        pskCallback: (socket, identity) => this.#keyFor(socket, identity) ?? null,
      },
      (socket) => this.#judge(socket),
    );
  }

  /** Does the server's handshake. If it fails, the socket closes. */
  accept(socket: Socket, accepted: Accepted): void {
    this.#waiting.set(socket, accepted);
    this.#server.emit("connection", socket);
  }

  /** The handshakes to try in turn: with the certificate, and with each secret if the peer shares the secret. */
  dialers(address: string, sharesSecret: boolean): TlsDialer[] {
    const withKeys = sharesSecret ? this.#keys.map((key) => this.#keyDialer(key)) : [];
    const secureContext = this.#certificateContext;
    if (secureContext === undefined) return withKeys;
    const isMember = (socket: TLSSocket): boolean => this.#acceptsCertificate(socket, address);
    return [dialer({ secureContext }, isMember), ...withKeys];
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#certificates?.metrics() ?? {};
  }

  close(): void {
    this.#certificates?.[Symbol.dispose]();
  }

  #use(pems: Pems): void {
    this.#certificateContext = createSecureContext({ ...common, ...pems });
    this.#server.setSecureContext({ ...common, ...pems });
  }

  #keyDialer(key: PreSharedKey): TlsDialer {
    const offer = { psk: key.psk, identity: key.newIdentity() };
    // A server can ignore the key and show a certificate instead.
    return dialer({ secureContext: this.#keyContext, pskCallback: () => offer }, (socket) =>
      socket.isSessionReused(),
    );
  }

  /** A ClientHello can name many identities. Only the first one counts, so a connection tests at most one guess. */
  #keyFor(socket: TLSSocket, identity: string): Buffer | undefined {
    const offer = this.#offers.get(socket) ?? {
      identity,
      psk: this.#keys.find((key) => key.hasIdentity(identity))?.psk,
    };
    this.#offers.set(socket, offer);
    return offer.identity === identity ? offer.psk : undefined;
  }

  #judge(socket: TLSSocket): void {
    // Node.js has no public way from a TLS socket to the socket that it wraps.
    const accepted = this.#waiting.get((socket as TLSSocket & { _parent: Socket })._parent);
    const hasUsedKey = socket.isSessionReused();
    const isMember = hasUsedKey
      ? this.#offers.get(socket)?.psk !== undefined
      : this.#acceptsCertificate(socket, socket.remoteAddress ?? "");
    if (isMember && accepted !== undefined) accepted(socket, !hasUsedKey);
    else socket.destroy();
  }

  #acceptsCertificate(socket: TLSSocket, address: string): boolean {
    const reason = certificateProblem(socket, this.#settings.certificates?.name);
    if (reason === undefined) this.#refused.admit(address, "here");
    else this.#refused.refuse({ peer: address, address, reason, by: "here" });
    return reason === undefined;
  }
}

function dialer(options: ConnectionOptions, isMember: (socket: TLSSocket) => boolean): TlsDialer {
  return (target, proven) => {
    // Nodes change their addresses, so a certificate does not have to name one. `isMember` decides.
    const checks = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
    const socket = connect({ ...(target as ConnectionOptions), ...options, ...checks }, () => {
      if (isMember(socket)) proven();
      else socket.destroy(new Error("the peer has not proven that it is a member"));
    });
    // Not every version of Node.js passes the option `noDelay` on to a TLS socket.
    return socket.once("connect", () => socket.setNoDelay(true));
  };
}
