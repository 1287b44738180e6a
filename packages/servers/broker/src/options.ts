import type { ReplicatedLog } from "@coterie/log-engine";
import { type Chosen, chooseOptions, type OptionTable } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type * as kit from "@coterie/service-kit/internal";
import type { ListenerTls } from "@coterie/service-kit/internal/node";
import type { Entry } from "./core/entries.ts";
import { BrokerOptionError } from "./errors.ts";
import type { Format } from "./node/conversion/formats.ts";

export type BrokerLog = ReplicatedLog<Entry, null, null, null>;

export type BrokerLogOptions = kit.GroupOptions<Entry, null, null, null>;

/** Joins a replicated log, as `createRaft` does. */
export type OpenLog = kit.OpenLog<Entry, null, null, null>;

/** Certificate and private key for TLS, each in PEM. */
export interface TlsOptions extends ListenerTls {
  /** The CA for client certificates. If set, clients must have a certificate. With EXTERNAL, its subject is the username. */
  readonly clientCa?: string | Buffer;
}

/** Listener settings for a protocol other than AMQP. */
export interface ListenerOptions {
  /** 0 picks a free port. Default: the protocol's usual port. */
  readonly port?: number;
  /** Default: the broker's `address`. */
  readonly address?: string;
  /** Default: the broker's `tls`. */
  readonly tls?: TlsOptions | null;
}

export interface MqttOptions extends ListenerOptions {
  /** The maximum time that a session and its messages are kept after the client disconnects. Default: 86,400. */
  readonly sessionSecondsMax?: number;
}

/** Options of `createBroker`. Sizes are in bytes. */
export interface BrokerOptions {
  /**
   * The protocol that replicates the queues. Pass `createRaft`, `createPaxos`, or a function that calls one of them with
   * additional options.
   */
  readonly log: OpenLog;
  /** The ids of the nodes that begin the cluster. With `join`, the ids of its current nodes. */
  readonly voters: readonly NodeId[];
  /** Whether a node with an empty folder asks a running cluster to add it, instead of beginning a cluster. Default: false. */
  readonly join?: boolean;
  /** The port for AMQP clients. Use 0 to pick a free port. Default: 5672. */
  readonly port?: number;
  /** The address to listen on. Default: `127.0.0.1`. */
  readonly address?: string;
  /** The certificate and key for TLS client connections (`amqps`). If unset, connections are not encrypted. Default: null. */
  readonly tls?: TlsOptions | null;
  /**
   * The usernames and passwords of administrators with full permissions. Add other users with `broker.admin`. The `guest` user
   * can only connect from localhost. Default: `guest` with the password `guest`.
   */
  readonly users?: Readonly<Record<string, string>>;
  /** The initial virtual hosts. Add others with `broker.admin`. Default: `/`. */
  readonly vhosts?: readonly string[];
  /**
   * Message formats to support in addition to JSON and `application/x-www-form-urlencoded`, keyed by content type. Default:
   * none.
   */
  readonly formats?: Readonly<Record<string, Format>>;
  /** The maximum size of a message body, in bytes. Default: 16,777,216. */
  readonly messageBytesMax?: number;
  /** The maximum total size of all queued messages, in bytes. Above this limit, publishers are blocked. Default: 8,589,934,592. */
  readonly bytesMax?: number;
  /**
   * The directory for the temporary file that long queues overflow into. If unset, `os.tmpdir()` is used. The file is only
   * needed if the host's disk does not support synchronous reads (`readNow`). Default: null.
   */
  readonly folder?: string | null;
  /** The heartbeat interval that the broker proposes to clients. Use 0 to disable heartbeats. Default: 60. */
  readonly heartbeatSeconds?: number;
  /** The maximum number of open client connections. Default: 10,000. */
  readonly connectionsMax?: number;
  /** Enables MQTT. Pass an object with the optional properties `port`, `address`, `tls` and `sessionSecondsMax`. Default: null. */
  readonly mqtt?: MqttOptions | null;
}

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";

function isTls(value: unknown): boolean {
  const { cert, key } = (value ?? {}) as Partial<TlsOptions>;
  return Boolean(cert && key);
}

function areFormats(value: unknown): boolean {
  const are = (format: unknown): boolean =>
    ["read", "write"].every(
      (name) => typeof (format as Record<string, unknown> | null)?.[name] === "function",
    );
  return typeof value === "object" && value !== null && Object.values(value).every(are);
}

/** Defaults and limits of the options. */
export const optionTable: OptionTable<BrokerOptions> = {
  log: {
    is: [(value) => typeof value === "function", "be a function such as createRaft"],
  },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  join: { default: false },
  port: { default: 5_672, min: 0, max: 65_535, whole: true },
  address: { default: "127.0.0.1" },
  tls: { default: null, is: [(value) => value === null || isTls(value), "be { cert, key }, each as PEM"] },
  users: {
    default: { guest: "guest" },
    is: [
      (value) => typeof value === "object" && value !== null && Object.values(value).every(isText),
      "be an object of names and passwords",
    ],
  },
  vhosts: {
    default: ["/"],
    is: [(value) => Array.isArray(value) && value.length > 0 && value.every(isText), "be a list of names"],
  },
  formats: { default: {}, is: [areFormats, "give each format as { read(bytes), write(value) }"] },
  messageBytesMax: { default: 16_777_216, min: 1_024, max: 536_870_912, whole: true },
  bytesMax: { default: 8_589_934_592, min: 1_024 },
  folder: { default: null, is: [(value) => value === null || typeof value === "string", "be a path"] },
  heartbeatSeconds: { default: 60, min: 0, max: 65_535, whole: true },
  connectionsMax: { default: 10_000, min: 1, whole: true },
  mqtt: { default: null, is: [(value) => typeof value === "object", "be an object such as { port: 1883 }"] },
};

/** Throws `BrokerOptionError`. */
export function settingsOf(options: BrokerOptions): Chosen<BrokerOptions> {
  return chooseOptions("createBroker", options, optionTable, BrokerOptionError);
}

/** Undefined if MQTT is off. Throws `BrokerOptionError`. */
export function mqttSettingsOf({
  mqtt,
  address,
  tls,
}: Chosen<BrokerOptions>): Chosen<MqttOptions> | undefined {
  const table: OptionTable<MqttOptions> = {
    port: { default: 1_883, min: 0, max: 65_535, whole: true },
    address: { default: address },
    tls: { ...optionTable.tls, default: tls },
    sessionSecondsMax: { default: 86_400, min: 1, max: 0xffff_ffff, whole: true },
  };
  return mqtt === null ? undefined : chooseOptions("createBroker's mqtt", mqtt, table, BrokerOptionError);
}
