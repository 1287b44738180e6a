// biome-ignore lint/suspicious/noTsIgnore: the comment must not fail where the package is installed.
/** @ts-ignore: the ledger does not install this package. It comes with the log of a shared ledger. */
import type { LogOptions, ReplicatedLog } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { OptionTable } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { isKeyName, type SecretKey, type VerifierKey } from "./core/signatures/keys.ts";

/** A witness's reply: the status and body of the HTTP response that C2SP's `tlog-witness` defines. */
export interface WitnessAnswer {
  readonly status: number;
  readonly body: string;
}

/** Sends an `add-checkpoint` request to a witness: a POST with this body, or a call in the same process. */
export type AskWitness = (request: string, signal: AbortSignal) => Promise<WitnessAnswer>;

/** Options of `createLedger`. Durations in milliseconds, sizes in bytes. */
export interface LedgerOptions {
  /**
   * The name of the log, written as a URL without a scheme, such as `example.com/audit`. It appears in every receipt and
   * cannot be changed.
   */
  readonly name: string;
  /** The log's secret key, from `createKey`. If unset, the ledger generates a key and stores it in its directory. Default: null. */
  readonly key?: SecretKey | null;
  /**
   * The keys that were used before `key`. Pass verifier keys, or pass secret keys to keep signing with them as well. A
   * directory signed with any other key is rejected. Default: none.
   */
  readonly previousKeys?: readonly string[];
  /** The witnesses that cosign the log's checkpoints. Default: none. */
  readonly witnesses?: readonly AskWitness[];
  /** How long to wait for each witness to respond. The ledger waits for all witnesses when it publishes. Default: 10,000. */
  readonly witnessMs?: number;
  /**
   * Whether appends wait for a disk sync. If `false`, an appended entry survives a process crash, but it can be lost in a power
   * failure until it is published. In this mode, only published entries are signed. Use `false` for a single writer on a disk with
   * slow syncs. Default: true.
   */
  readonly sync?: boolean;
  /** The maximum delay before new entries appear in the public files. Default: 1,000. */
  readonly publishMs?: number;
  /** The maximum number of bytes waiting to be written. Above this limit, appends are rejected. Default: 67,108,864. */
  readonly pendingBytesMax?: number;
}

/** The options of a ledger, except for the keys and the journal's limit. */
export type LedgerSettings = Required<Omit<LedgerOptions, "key" | "previousKeys" | "pendingBytesMax">>;

function areFunctions(value: unknown): boolean {
  return Array.isArray(value) && value.every((one) => typeof one === "function");
}

function areKeys(value: unknown): boolean {
  return Array.isArray(value) && value.every((one) => typeof one === "string");
}

export const ledgerTable: OptionTable<LedgerOptions> = {
  name: { is: [isKeyName, 'be 1 to 200 characters without spaces and "+", such as "example.com/audit"'] },
  key: {
    default: null,
    is: [(value) => value === null || typeof value === "string", "be a key from `createKey`"],
  },
  previousKeys: { default: [], is: [areKeys, "be a list of verifier keys or secret keys"] },
  witnesses: { default: [], is: [areFunctions, "be a list of functions that send a request to a witness"] },
  witnessMs: { default: 10_000 },
  sync: { default: true },
  publishMs: { default: 1_000, min: 0 },
  pendingBytesMax: { default: 67_108_864, min: 1 },
};

export interface WitnessOptions {
  /** The witness's secret key, from `createKey(name, "cosignature")` or `createKey(name, "ml-dsa-44")`. */
  readonly key: SecretKey;
  /** The verifier keys of the logs that this witness cosigns. During a key rotation, you can list several keys for the same log. */
  readonly logs: readonly VerifierKey[];
}

export const witnessTable: OptionTable<WitnessOptions> = {
  key: { is: [(value) => typeof value === "string", 'be a key from `createKey(name, "cosignature")`'] },
  logs: { is: [Array.isArray, "be a list of verifier keys"] },
};

/** The replicated log that orders the entries of a shared ledger. */
export type LedgerLog = ReplicatedLog<Uint8Array, number, null, number>;

/** Opens this host's member of a replicated log, for example `createRaft`. */
export type OpenLedgerLog = (
  host: Host,
  options: LogOptions<Uint8Array, number, null, number> &
    Pick<SharedLedgerOptions, "voters" | "needsAllFounders">,
) => Promise<LedgerLog>;

/** Options of `createSharedLedger`. Durations in milliseconds. */
export interface SharedLedgerOptions
  extends Pick<LedgerOptions, "previousKeys" | "witnesses" | "witnessMs" | "publishMs"> {
  /** The function that opens the replicated log, such as `createRaft`. It must return a `ReplicatedLog`. */
  readonly log: OpenLedgerLog;
  /** The initial members of the group, including this node. */
  readonly voters: readonly NodeId[];
  /**
   * `false` lets a majority of `voters` begin the group. A majority that has lost its folders then begins a second one, so pass it
   * only for a first start. Default: true.
   */
  readonly needsAllFounders?: boolean;
  /**
   * This member's secret key, from `createKey(name)`. Members in the same organization can share a key so that they appear as
   * a single log.
   */
  readonly key: SecretKey;
  /** The name of the replication group. Default: `ledger`. */
  readonly group?: string;
  /** The default timeout for appends. Default: 10,000. */
  readonly timeoutMs?: number;
}

export const sharedTable: OptionTable<SharedLedgerOptions> = {
  log: { is: [(value) => typeof value === "function", "be a function such as createRaft"] },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  needsAllFounders: { default: true },
  key: { is: [(value) => typeof value === "string", "be a key from `createKey`"] },
  previousKeys: ledgerTable.previousKeys,
  witnesses: ledgerTable.witnesses,
  witnessMs: ledgerTable.witnessMs,
  group: { default: "ledger" },
  publishMs: ledgerTable.publishMs,
  timeoutMs: { default: 10_000 },
};
