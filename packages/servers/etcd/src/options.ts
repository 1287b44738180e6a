import type { OptionTable } from "@coterie/options";
import type { ListenerTls } from "@coterie/service-kit/internal/node";

/** Certificate and private key for TLS, each in PEM. */
export interface TlsOptions extends ListenerTls {
  /** The CA for client certificates. If set, every client needs a certificate, and its common name is the user. */
  readonly clientCa?: string | Buffer;
  /** As in `node:tls`. */
  readonly ciphers?: string;
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
}

/** An additional port to listen on. */
export interface ListenerOptions {
  readonly address: string;
  readonly port: number;
  readonly tls?: TlsOptions | null;
  /** If true, the port serves only metrics, health checks and the version. */
  readonly isForMetrics?: boolean;
}

/** How much history to retain, as a period of time or a number of revisions. */
export type CompactionOptions = { readonly retentionMs: number } | { readonly revisions: number };

export interface EtcdOptions {
  /** The ids of the store's members, as passed to `createStore`. */
  readonly voters: readonly string[];
  /** The port for clients. Use 0 to pick a free port. Default: 2379. */
  readonly port?: number;
  /** The address to listen on. Default: `127.0.0.1`. */
  readonly address?: string;
  /** The certificate and key for TLS connections. If unset, connections are not encrypted. Default: null. */
  readonly tls?: TlsOptions | null;
  /** The client URLs to show for this member in the member list. If unset, the listen address is shown. Default: none. */
  readonly advertise?: readonly string[];
  /** The peer URLs to show for this member in the member list. */
  readonly peerUrls?: readonly string[];
  /** The client URLs of other members, keyed by id. These are used only for members that do not advertise any URLs. */
  readonly clientUrls?: Readonly<Record<string, string>>;
  /** The maximum size of a request, in bytes. Default: 4,194,304. */
  readonly requestBytesMax?: number;
  /**
   * The size in bytes above which the store rejects writes. If unset, the current quota (initially 1 GiB) is kept. The
   * cluster uses the leader's value. Default: null.
   */
  readonly quotaBytes?: number | null;
  /** The maximum number of operations in a transaction. Default: 128. */
  readonly txnOpsMax?: number;
  /** The interval between progress notifications for watches that request them. Default: 600,000. */
  readonly progressMs?: number;
  /** Additional ports to listen on, each given as `{ address, port, tls, isForMetrics }`. */
  readonly listeners?: readonly ListenerOptions[];
  /** The name to show for this member in the member list. If unset, the host's id is shown. Default: null. */
  readonly name?: string | null;
  /** Enables automatic history compaction. Pass `{ retentionMs }` or `{ revisions }`. Default: null. */
  readonly compaction?: CompactionOptions | null;
  /** Whether to serve the JSON gateway over HTTP/1. Default: true. */
  readonly json?: boolean;
  /** If set, `member add` fails with this message. Default: null. */
  readonly joinRefusal?: string | null;
}

/** Defaults and limits of the options. */
export const optionTable: OptionTable<EtcdOptions> = {
  voters: { is: [Array.isArray, "be a list of node ids"] },
  port: { default: 2_379, min: 0, max: 65_535, whole: true },
  address: { default: "127.0.0.1" },
  tls: { default: null, is: [(value) => value === null || isTls(value), "be { cert, key }, each as PEM"] },
  advertise: { default: [], is: [Array.isArray, "be a list of URLs"] },
  peerUrls: { default: [], is: [Array.isArray, "be a list of URLs"] },
  clientUrls: { default: {} },
  requestBytesMax: { default: 4 << 20, min: 1_024, whole: true },
  quotaBytes: { default: null, is: [isQuota, "be a number of bytes above 0"] },
  txnOpsMax: { default: 128, min: 1, whole: true },
  progressMs: { default: 600_000, min: 100 },
  listeners: { default: [], is: [areListeners, "be a list of { address, port }"] },
  name: { default: null, is: [isTextOrNull, "be a string"] },
  compaction: { default: null, is: [isCompaction, "be { retentionMs } or { revisions }, above 0"] },
  json: { default: true },
  joinRefusal: { default: null, is: [isTextOrNull, "be a string"] },
};

function isQuota(value: unknown): boolean {
  return value === null || (Number.isSafeInteger(value) && (value as number) > 0);
}

function isTextOrNull(value: unknown): boolean {
  return value === null || typeof value === "string";
}

function areListeners(value: unknown): boolean {
  const isListener = (one: ListenerOptions | null): boolean =>
    typeof one?.address === "string" && Number.isInteger(one.port) && (!one.tls || isTls(one.tls));
  return Array.isArray(value) && value.every(isListener);
}

function isCompaction(value: unknown): boolean {
  if (value === null) return true;
  const { retentionMs, revisions } = value as { retentionMs?: number; revisions?: number };
  return retentionMs === undefined
    ? Number.isSafeInteger(revisions) && revisions! > 0
    : Number.isFinite(retentionMs) && retentionMs > 0;
}

function isTls(value: unknown): boolean {
  const { cert, key } = (value ?? {}) as Partial<TlsOptions>;
  return Boolean(cert && key);
}
