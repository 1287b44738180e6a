import type { FollowedLog, LogOptions } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { type Chosen, chooseOptions, type OptionTable } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { ListenerTls } from "@coterie/service-kit/internal/node";
import type { StateMachine } from "@coterie/state-machine";
import type { Command, Result } from "./core/commands.ts";
import { ZooKeeperOptionError } from "./errors.ts";

export interface ZooKeeperLogOptions extends LogOptions<Command, Result, null, null> {
  readonly voters: readonly NodeId[];
  readonly weights?: readonly Readonly<Record<NodeId, number>>[];
  readonly stateMachine: StateMachine<Command, Result, null, null>;
}

/** Joins a replicated log, as `createRaft` does, or follows it without a vote, as `followLog` does. */
export type OpenLog = (
  host: Host,
  options: ZooKeeperLogOptions,
) => Promise<FollowedLog<Command, Result, null, null>>;

/** A port to listen on; 0 picks a free port. The default address is the option `address`. */
export interface ZooKeeperPort {
  readonly port: number;
  readonly address?: string;
}

/** The port for clients with TLS. Certificates and keys are in PEM. */
export interface ZooKeeperTlsOptions extends ZooKeeperPort, ListenerTls {
  /** The CAs of client certificates. The subject of a client's certificate is its identity in the scheme `x509`. */
  readonly clientCa?: string | Buffer;
  /** With `clientCa`: `want` also admits clients without a certificate. Default: `need`. */
  readonly clientAuth?: "need" | "want";
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
  /** Cipher suites in the format of OpenSSL. */
  readonly ciphers?: string;
}

export interface ZooKeeperAdminOptions extends ZooKeeperPort {
  /** The path of the commands. Default: `/commands`. */
  readonly path?: string;
  /** Whether a port that cannot be opened causes only a warning. Default: false. */
  readonly optional?: boolean;
}

/** Options of `createZooKeeper`. Durations are in milliseconds. Only ports, addresses and certificates may differ between servers. */
export interface ZooKeeperOptions {
  /**
   * The protocol that replicates the tree. Pass `createZab`, `createRaft`, `createPaxos`, or a function that calls one of
   * them with additional options.
   */
  readonly log: OpenLog;
  /** The ids of the voting servers. */
  readonly voters: readonly NodeId[];
  /**
   * The voters' weights, divided into one or more groups. A quorum requires a weighted majority in more than half of the groups.
   * Default: none, and a majority of the voters must agree.
   */
  readonly weights?: readonly Readonly<Record<NodeId, number>>[];
  /** The port for clients. Use 0 to pick a free port. Default: 2181. */
  readonly port?: number;
  /** The address to listen on. Default: `127.0.0.1`. */
  readonly address?: string;
  /** Whether to accept plaintext connections on `port`. Default: true. */
  readonly plain?: boolean;
  /** Opens a TLS port for clients. Pass `{ port, cert, key, clientCa }`. Default: none. */
  readonly tls?: ZooKeeperTlsOptions | null;
  /** Enables the HTTP admin server, which has no authentication. Pass `{ port, address }`. Default: none. */
  readonly admin?: ZooKeeperAdminOptions | null;
  /** Serves `/metrics`, without authentication. Pass `{ port, address }`. Default: none. */
  readonly prometheus?: ZooKeeperPort | null;
  /** The length of a tick, which is the base unit for session timeouts. Default: 2,000. */
  readonly tickMs?: number;
  /** The minimum session timeout. A value of 0 means 2 ticks. Default: 0. */
  readonly sessionMsMin?: number;
  /** The maximum session timeout. A value of 0 means 20 ticks. Default: 0. */
  readonly sessionMsMax?: number;
  /** The maximum number of connections from a single IP address. Use 0 for no limit. Default: 60. */
  readonly connectionsPerAddressMax?: number;
  /** The maximum size of a request, in bytes. Default: 1,048,575. */
  readonly requestBytesMax?: number;
  /** The four-letter words to enable. Use `*` to enable all of them. Default: `srvr`. */
  readonly words?: readonly string[];
  /** Whether clients can create TTL znodes. Default: false. */
  readonly ttls?: boolean;
  /** How often to delete empty containers and expired TTL znodes. Default: 60,000. */
  readonly sweepMs?: number;
  /** The initial contents of `/zookeeper/config`, where ZooKeeper lists its servers. Default: empty. */
  readonly configuration?: string;
  /** Whether clients with write access to `/zookeeper/config` can add and remove servers with `reconfig`. Default: false. */
  readonly reconfig?: boolean;
  /** Whether a server that cannot reach a majority continues to serve read-only clients. Default: false. */
  readonly readOnly?: boolean;
  /** Whether to enforce hard quota limits. Default: false. */
  readonly quotas?: boolean;
  /** The credentials of the superuser, which bypasses all ACLs. Use the `digest` scheme's format, `super:HASH`. Default: none. */
  readonly superDigest?: string;
  /** Additional superusers, such as `sasl:admin` or `x509:CN=admin`. Default: none. */
  readonly superUsers?: readonly string[];
  /** If set, clients must authenticate with one of these schemes before they make any other request. Default: none. */
  readonly requiredSchemes?: readonly string[];
  /** The usernames and passwords for SASL DIGEST-MD5. Default: none. */
  readonly users?: Readonly<Record<string, string>>;
  /**
   * Whether zxids consist of the leader's epoch and a counter, as in ZooKeeper, rather than just a counter. This requires a
   * log that numbers its leaders consecutively, such as Raft or Zab. You cannot change this option after the first startup.
   * Default: false.
   */
  readonly epochs?: boolean;
}

const isPort = (value: unknown): boolean => value === null || Number.isInteger((value as ZooKeeperPort).port);

function isTls(value: unknown): boolean {
  if (value === null) return true;
  const { cert, key, clientCa, clientAuth } = value as ZooKeeperTlsOptions;
  // Without a CA, Node would accept the certificates of all public CAs.
  const hasCa = clientCa === undefined ? clientAuth === undefined : clientCa?.length > 0;
  return isPort(value) && Boolean(cert && key) && hasCa;
}

const isListOf = (pattern: RegExp) => (value: unknown) =>
  Array.isArray(value) && value.every((one) => pattern.test(one));

/** Defaults and limits of the options. */
export const optionTable: OptionTable<ZooKeeperOptions> = {
  log: { is: [(value) => typeof value === "function", "be a function such as createRaft"] },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  weights: { default: [], is: [Array.isArray, "be a list of groups of voters, with their weights"] },
  port: { default: 2_181, min: 0, max: 65_535, whole: true },
  address: { default: "127.0.0.1" },
  plain: { default: true },
  tls: { default: null, is: [isPort, "have a port"] },
  admin: { default: null, is: [isPort, "have a port"] },
  prometheus: { default: null, is: [isPort, "have a port"] },
  tickMs: { default: 2_000 },
  sessionMsMin: { default: 0, min: 0 },
  sessionMsMax: { default: 0, min: 0 },
  connectionsPerAddressMax: { default: 60, min: 0, whole: true },
  requestBytesMax: { default: 1_048_575, min: 1_024, whole: true },
  words: { default: ["srvr"], is: [Array.isArray, "be a list of four-letter words"] },
  ttls: { default: false },
  sweepMs: { default: 60_000, min: 1 },
  configuration: { default: "" },
  reconfig: { default: false },
  readOnly: { default: false },
  quotas: { default: false },
  superDigest: { default: "" },
  superUsers: { default: [], is: [isListOf(/^(sasl|x509):./), "be a list of sasl:NAME or x509:SUBJECT"] },
  requiredSchemes: {
    default: [],
    is: [isListOf(/^(digest|ip|sasl|x509)$/), "be a list of the schemes digest, ip, sasl or x509"],
  },
  users: { default: {} },
  epochs: { default: false },
};

/** Throws `ZooKeeperOptionError`. */
export function settingsOf(options: ZooKeeperOptions): Chosen<ZooKeeperOptions> {
  const { tls } = options ?? {};
  // The general error would quote the value, with its private key.
  if (tls && !isTls(tls))
    throw new ZooKeeperOptionError("tls must have port, cert and key, and clientCa if it has clientAuth.");
  const settings = chooseOptions("createZooKeeper", options, optionTable, ZooKeeperOptionError);
  const { plain, requiredSchemes, users } = settings;
  if (!plain && !tls) throw new ZooKeeperOptionError("Clients have no port: set tls, or leave plain on.");
  if (requiredSchemes.includes("sasl") && Object.keys(users).length === 0)
    throw new ZooKeeperOptionError(
      "SASL is required, but there are no users: set --jaas, or the option users.",
    );
  if (requiredSchemes.includes("x509") && !tls?.clientCa)
    throw new ZooKeeperOptionError(
      "The scheme x509 is required, but clients cannot use certificates: set secureClientPort and ssl.trustStore.location, or the option tls with clientCa.",
    );
  return settings;
}
