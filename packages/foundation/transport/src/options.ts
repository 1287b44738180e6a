import { parseSwitch, plainValue, refuseUnknown } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import type { ReceiverErrorListener } from "./channels.ts";
import {
  InsecureAddressError,
  InvalidAddressError,
  InvalidNodeIdError,
  InvalidOptionError,
} from "./errors.ts";
import type { Greeting } from "./greeting.ts";
import type { OutgoingSettings } from "./link/outgoing.ts";
import { type OutboxLimits, type OutboxOptions, outboxLimits } from "./outbox/outbox.ts";
import type { RefusedListener } from "./refused-peers.ts";
import { checkSecurity, type SecurityOptions, sharedKeysOf } from "./security/keys.ts";
import { onThisMachine, refuseGuessable } from "./security/secret-flaws.ts";

/** The paths of files in PEM. The node reads them again every five seconds, so you can renew them while it runs. */
export interface CertificateOptions {
  /** This node's certificate, followed by any intermediate certificates. It must be valid for servers and for clients. */
  readonly cert: string;
  /** The certificate's private key, without a passphrase. */
  readonly key: string;
  /** One or more authorities. Any process with a certificate from one of them may connect, under any id. */
  readonly ca: string;
  /** A DNS name that each peer's certificate must have. Set it if the authority also signs other certificates. Default: none. */
  readonly name?: string;
}

export interface ZmqTransportOptions extends OutboxOptions {
  readonly id: NodeId;
  /** The address to listen on: `tcp://127.0.0.1:7101`, `tcp://[::1]:*` for a free port, or `ipc:///path`. */
  readonly listen: string;
  /** The address at which peers reach this node. Required if it listens on all interfaces. Default: `listen`. */
  readonly advertise?: string;
  /** The most peers. Peers from `connect` and `suggest` count only if you set this option, and only while connected or connecting. Default: 4,096. */
  readonly peersMax?: number;
  /** How long closing the transport may wait for peers to acknowledge its messages. Default: 1,000 ms. */
  readonly lingerMs?: number;
  /** The interval between heartbeats, capped at 10,000 ms. Default: 1,000 ms. */
  readonly heartbeatIntervalMs?: number;
  /**
   * How long the peer's machine can be unreachable before the link reconnects. If only the peer's process is unresponsive, the
   * limit is three times this value plus one second. Default: 3,000 ms.
   */
  readonly heartbeatTimeoutMs?: number;
  /** The initial delay before reconnecting. It doubles up to `reconnectMsMax`. Default: 100 ms. */
  readonly reconnectMs?: number;
  /** The maximum delay before reconnecting. Default: 2,000 ms. */
  readonly reconnectMsMax?: number;
  /** The first timeout for connecting. Each step of the handshake gets 3 seconds more. Both grow if they expire. Default: 2,000 ms. */
  readonly connectTimeoutMs?: number;
  /**
   * The maximum number of open links. A link is one lane to one peer. When another link is needed, the link that has been idle
   * longest is closed and reopened later, so there may be many more peers than links. Default: 1,024.
   */
  readonly linksMax?: number;
  /**
   * The socket implementation. Both use ZeroMQ's protocol, so nodes can choose independently. `net` runs on the event loop
   * and supports TLS. `libzmq` runs on a separate thread and is faster with CURVE. `auto` is `net` with a secret or with
   * certificates. Otherwise it is `libzmq` with `security` or on Windows, and `net` elsewhere. Bun and Deno support only `net`.
   * Default: the environment variable `COTERIE_SOCKETS`, or `auto`.
   */
  readonly sockets?: "auto" | "net" | "libzmq";
  /** Whether the open transport keeps the process running. With `false`, `auto` selects `net`, because libzmq always does. Default: true. */
  readonly keepAlive?: boolean;
  /** Encrypts every link, and admits only nodes with the same secret (TLS) or with one of the listed keys (CURVE). */
  readonly security?: SecurityOptions;
  /** Encrypts every link with mutual TLS. If `security` has the keys of a secret, a peer needs only one of the two. */
  readonly certificates?: CertificateOptions;
  /**
   * Whether a node with a secret uses CURVE with peers that have no TLS: `libzmq`, Bun and Deno. Default: true,
   * unless the environment variable `COTERIE_CURVE` is `off`.
   */
  readonly curve?: boolean;
  /** Allows a node without `security` to listen on a non-loopback address. Default: false. */
  readonly insecure?: boolean;
  /** Called when a receiver throws. Default: a process warning. */
  readonly onError?: ReceiverErrorListener;
  /** Introduces this node on every new link, and decides which peers are admitted. Default: admits all. */
  readonly greeting?: Greeting;
  /** Called when this node refuses a peer or is refused by one. Default: a process warning. */
  readonly onRefused?: RefusedListener;
}

/** The checked options, with defaults filled in. */
export interface ZmqSettings extends ZmqTransportOptions {
  readonly limits: OutboxLimits;
  readonly peersMax: number;
  /** Whether `peersMax` also applies to the peers of `connect` and `suggest`. */
  readonly limitsNamedPeers: boolean;
  readonly lingerMs: number;
  readonly heartbeatTimeoutMs: number;
  readonly connectTimeoutMs: number;
  readonly link: OutgoingSettings;
  readonly linksMax: number;
  readonly keepAlive: boolean;
  readonly curve: boolean;
  readonly sockets: "auto" | "net" | "libzmq";
}

const tcpPattern =
  /^tcp:\/\/(?<host>\[[0-9A-Fa-f:.%]+(?:%[A-Za-z0-9._-]+)?\]|[A-Za-z0-9._*-]+):(?<port>\d{1,5}|\*)$/;
const ipcPattern = /^ipc:\/\/(?<path>[\x21-\x7e]+)$/;

const everyInterface = /^tcp:\/\/(?:\*|0\.0\.0\.0|\[::\]):/;
/** The maximum length of a host name in the domain name system. */
const hostLengthMax = 253;
/** The maximum path length in `sockaddr_un`, which is four bytes shorter on macOS. */
const ipcPathLengthMax = process.platform === "darwin" ? 103 : 107;

/** Returns the port; undefined if the address has none. Throws `InvalidAddressError`. */
function checkAddress(address: string): string | undefined {
  const path = ipcPattern.exec(address)?.groups?.path;
  if (path !== undefined) {
    if (path.length > ipcPathLengthMax)
      throw new InvalidAddressError(address, `its path is longer than ${ipcPathLengthMax} characters`);
    return undefined;
  }
  const { host, port } = tcpPattern.exec(address)?.groups ?? {};
  if (host === undefined)
    throw new InvalidAddressError(address, "it is neither tcp://host:port nor ipc://path");
  if (host.length > hostLengthMax)
    throw new InvalidAddressError(address, `its host is longer than ${hostLengthMax} characters`);
  // ZeroMQ would use a higher port modulo 65,536.
  if (Number(port) > 65_535) throw new InvalidAddressError(address, "a port is at most 65535");
  return port;
}

/** Throws `InvalidAddressError` if ZeroMQ cannot connect to the address. */
export function checkConnectable(address: string): void {
  const port = checkAddress(address);
  if (port === "*" || Number(port) === 0)
    throw new InvalidAddressError(address, "peers need a port from 1 to 65535 to connect to");
  if (everyInterface.test(address) || address.startsWith("tcp://*"))
    throw new InvalidAddressError(
      address,
      "it means all interfaces, and peers need a single one to connect to",
    );
}

const windowFrames = 2_048;
/** The time limit for the response to Hello. It is generous because the peer's event loop may be busy. */
const answerMs = 3_000;
/** Peers discard a connection that sends no question for much longer than this. */
export const askEveryMsMax = 10_000;

function integer(name: string, value: number, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || value < min || value > max)
    throw new InvalidOptionError(`${name} is ${value}: use an integer from ${min} to ${max}`);
  return value;
}

function socketsOf({ sockets }: ZmqTransportOptions): ZmqSettings["sockets"] {
  const value = sockets ?? (plainValue(process.env.COTERIE_SOCKETS ?? "") || "auto");
  if (value === "auto" || value === "net" || value === "libzmq") return value;
  const name = sockets === undefined ? "COTERIE_SOCKETS" : "sockets";
  throw new InvalidOptionError(`${name} is "${value}": use "auto", "net" or "libzmq"`);
}

function curveOf({ curve }: ZmqTransportOptions): boolean {
  if (typeof curve === "boolean") return curve;
  if (curve !== undefined)
    throw new InvalidOptionError(`curve is ${JSON.stringify(curve)}: use true or false`);
  const value = plainValue(process.env.COTERIE_CURVE ?? "") || "on";
  const isOn = parseSwitch(value);
  if (isOn !== undefined) return isOn;
  throw new InvalidOptionError(`COTERIE_CURVE is "${value}": use "on" or "off"`);
}

function checkCertificateOptions(
  certificates: CertificateOptions,
  security: SecurityOptions | undefined,
): void {
  refuseUnknown(
    "certificates",
    certificates,
    { cert: true, key: true, ca: true, name: true },
    InvalidOptionError,
  );
  for (const name of ["cert", "key", "ca"] as const) {
    const path = certificates?.[name];
    // The message must not repeat the value, which may be a private key.
    if (typeof path !== "string" || path === "" || path.includes("-----BEGIN"))
      throw new InvalidOptionError(`certificates.${name} must be the path of a file`);
  }
  if (
    certificates.name !== undefined &&
    !(typeof certificates.name === "string" && /^\w[\w.-]*$/.test(certificates.name))
  )
    throw new InvalidOptionError("certificates.name must be a DNS name, such as nodes.example.com");
  if (security !== undefined && (sharedKeysOf(security).length === 0 || security.peers.size > 1))
    throw new InvalidOptionError(
      "a certificate lets its holder use any id, so it cannot be combined with keys for single nodes: remove certificates or security",
    );
}

const optionNames: Readonly<Record<keyof ZmqTransportOptions, true>> = {
  id: true,
  listen: true,
  advertise: true,
  peersMax: true,
  lingerMs: true,
  heartbeatIntervalMs: true,
  heartbeatTimeoutMs: true,
  reconnectMs: true,
  reconnectMsMax: true,
  connectTimeoutMs: true,
  linksMax: true,
  sockets: true,
  keepAlive: true,
  security: true,
  certificates: true,
  curve: true,
  insecure: true,
  onError: true,
  greeting: true,
  onRefused: true,
  outboxBytesMax: true,
  outboxRecordsMax: true,
  recordBytesMax: true,
  frameBytesTarget: true,
};

const removed: ReadonlyMap<string, string> = new Map([
  ["epoch", "Remove it: each process draws an id of its own."],
  ["highWaterMarkFrames", "Remove it: outboxBytesMax also limits what ZeroMQ holds."],
]);

/** Fills in defaults and checks all values. Throws `InvalidNodeIdError`, `InvalidAddressError` or `InvalidOptionError`. */
export function zmqSettings(options: ZmqTransportOptions): ZmqSettings {
  refuseUnknown("createZmqTransport", options, optionNames, InvalidOptionError, removed);
  const { id, listen, advertise } = options;
  if (!isNodeId(id)) throw new InvalidNodeIdError(id);
  checkAddress(listen);
  if (advertise !== undefined) checkConnectable(advertise);
  else if (everyInterface.test(listen))
    throw new InvalidOptionError(
      `${listen} means all interfaces: set advertise to the address at which peers reach "${id}"`,
    );
  const isSecured = options.security !== undefined || options.certificates !== undefined;
  if (!isSecured && !options.insecure && !onThisMachine.test(listen)) throw new InsecureAddressError(listen);
  const dayMs = 86_400_000;
  const limits = outboxLimits(options);
  const heartbeatIntervalMs = integer("heartbeatIntervalMs", options.heartbeatIntervalMs ?? 1_000, 1, dayMs);
  const heartbeatTimeoutMs = integer("heartbeatTimeoutMs", options.heartbeatTimeoutMs ?? 3_000, 1, dayMs);
  const connectTimeoutMs = integer("connectTimeoutMs", options.connectTimeoutMs ?? 2_000, 1, dayMs);
  const pauseMs = integer("reconnectMs", options.reconnectMs ?? 100, 1, dayMs);
  if (options.security !== undefined) checkSecurity(options.security);
  for (const [index, { whyGuessable }] of sharedKeysOf(options.security).entries())
    refuseGuessable(index === 0 ? "The secret" : "A previous secret", whyGuessable, listen);
  if (options.certificates !== undefined) checkCertificateOptions(options.certificates, options.security);
  return {
    ...options,
    // A spread leaves out what is inherited, such as the getters of a class. The node would then admit everyone.
    ...(options.security && { security: options.security }),
    ...(options.certificates && { certificates: options.certificates }),
    ...(options.greeting && { greeting: options.greeting }),
    limits,
    sockets: socketsOf(options),
    curve: curveOf(options),
    keepAlive: options.keepAlive ?? true,
    peersMax: integer("peersMax", options.peersMax ?? 4_096, 1, 1_000_000),
    limitsNamedPeers: options.peersMax !== undefined,
    lingerMs: integer("lingerMs", options.lingerMs ?? 1_000, 0, dayMs),
    heartbeatTimeoutMs,
    connectTimeoutMs,
    link: {
      window: { bytes: Math.ceil(limits.outboxBytesMax / 2), frames: windowFrames },
      connectMs: connectTimeoutMs,
      openingMs: connectTimeoutMs + answerMs,
      askEveryMs: Math.min(heartbeatIntervalMs, askEveryMsMax),
      silenceMs: 3 * heartbeatTimeoutMs + 1_000,
      pauseMs,
      pauseMsMax: Math.max(pauseMs, integer("reconnectMsMax", options.reconnectMsMax ?? 2_000, 1, dayMs)),
    },
    linksMax: integer("linksMax", options.linksMax ?? 1_024, 1, 16_384),
  };
}
