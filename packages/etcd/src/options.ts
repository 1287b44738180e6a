import type { OptionTable } from "@coterie/host";

/** Certificate and private key for TLS, each in PEM. */
export interface TlsOptions {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  /** The CA for client certificates. If set, every client needs a certificate, and its common name is the user. */
  readonly clientCa?: string | Buffer;
  /** As in `node:tls`. */
  readonly ciphers?: string;
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
}

/** A further port of a server. */
export interface ListenerOptions {
  readonly address: string;
  readonly port: number;
  readonly tls?: TlsOptions | null;
  /** If true, the port serves only metrics, health checks and the version. */
  readonly isForMetrics?: boolean;
}

/** How much history the leader keeps: that of a period, or a number of revisions. */
export type CompactionOptions = { readonly retentionMs: number } | { readonly revisions: number };

export interface EtcdOptions {
  /** The ids of the hosts that are members of the store, as given to `createStore`. */
  readonly voters: readonly string[];
  /** The port that clients connect to; 0 picks a free port. Default: 2379. */
  readonly port?: number;
  /** The address to listen on. Default: `127.0.0.1`. */
  readonly address?: string;
  /** Certificate and key for encrypted connections; null: no encryption. Default: null. */
  readonly tls?: TlsOptions | null;
  /** The URLs of this member for clients, as shown in the member list. Default: the address that it listens on. */
  readonly advertise?: readonly string[];
  /** The URLs of this member for other members, as shown in the member list. */
  readonly peerUrls?: readonly string[];
  /** URLs of other members for clients, by id. Used only for members that do not announce their own. */
  readonly clientUrls?: Readonly<Record<string, string>>;
  /** The largest request. Default: 4,194,304. */
  readonly requestBytesMax?: number;
  /** The size at which the store refuses writes; null: the size stays as it is, at first 1 GiB. The leader's value counts. Default: null. */
  readonly quotaBytes?: number | null;
  /** The most operations in one transaction. Default: 128. */
  readonly txnOpsMax?: number;
  /** The interval of progress notifications for watches that ask for them. Default: 600,000. */
  readonly progressMs?: number;
  /** Further ports, each `{ address, port, tls, isForMetrics }`. */
  readonly listeners?: readonly ListenerOptions[];
  /** This member's name in the member list; null: the id of the host. Default: null. */
  readonly name?: string | null;
  /** Compacts the history regularly: `{ retentionMs }` or `{ revisions }`. Default: null. */
  readonly compaction?: CompactionOptions | null;
  /** Whether clients can make calls in JSON over HTTP/1. Default: true. */
  readonly json?: boolean;
  /** If set, `member add` fails with this explanation. Default: null. */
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
