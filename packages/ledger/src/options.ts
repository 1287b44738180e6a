// biome-ignore lint/suspicious/noTsIgnore: the comment must not fail where the package is installed.
/** @ts-ignore: the ledger does not install this package. It comes with the log of a shared ledger. */
import type { LogOptions, ReplicatedLog } from "@coterie/log-engine";
import type { Host, NodeId, OptionTable } from "@coterie/node-kit";
import { isKeyName, type SecretKey, type VerifierKey } from "./core/keys.ts";

/** A witness's reply: the status and body of the HTTP response that C2SP's `tlog-witness` defines. */
export interface WitnessAnswer {
  readonly status: number;
  readonly body: string;
}

/** Sends an `add-checkpoint` request to a witness: a POST with this body, or a call in the same process. */
export type AskWitness = (request: string, signal: AbortSignal) => Promise<WitnessAnswer>;

/** Options of `createLedger`. Durations in milliseconds, sizes in bytes. */
export interface LedgerOptions {
  /** The log's name, as a URL without its scheme: `example.com/audit`. It is part of every receipt and cannot be changed. */
  readonly name: string;
  /** The log's secret key, from `createKey`. Default: a key that the ledger creates and stores in the folder. */
  readonly key?: SecretKey | null;
  /**
   * The keys that may have signed the folder before `key`: verifier keys, or secret keys, which then sign in addition to `key`.
   * A folder that another key has signed is rejected. Default: none.
   */
  readonly previousKeys?: readonly string[];
  /** Witnesses that also sign the log's checkpoints. Default: none. */
  readonly witnesses?: readonly AskWitness[];
  /** Time limit for each witness. Publishing waits for all witnesses. Default: 10,000. */
  readonly witnessMs?: number;
  /**
   * `false`: an append resolves once the operating system has the data. The entry then survives a process crash, but it
   * survives a power failure only once it is published. Only published entries are signed. Use `false` for a single writer on a
   * disk with slow syncs. Default: true.
   */
  readonly sync?: boolean;
  /** Maximum delay until new entries are in the public files. Default: 1,000. */
  readonly publishMs?: number;
  /** Maximum number of bytes waiting to be written. Further appends are rejected. Default: 67,108,864. */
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
  /** The verifier keys of the logs whose checkpoints the witness signs. A log that changes its key can have several. */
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
  options: LogOptions<Uint8Array, number, null, number> & { readonly voters: readonly NodeId[] },
) => Promise<LedgerLog>;

/** Options of `createSharedLedger`. Durations in milliseconds. */
export interface SharedLedgerOptions
  extends Pick<LedgerOptions, "previousKeys" | "witnesses" | "witnessMs" | "publishMs"> {
  /** Opens the replicated log that orders the entries: `createRaft`, or another function that returns a `ReplicatedLog`. */
  readonly log: OpenLedgerLog;
  /** The initial members of the group, including this node. */
  readonly voters: readonly NodeId[];
  /** This member's secret key, from `createKey(name)`. Members of one organization can share a key to act as one log. */
  readonly key: SecretKey;
  /** The group's name. Default: `ledger`. */
  readonly group?: string;
  /** Default time limit of appends. Default: 10,000. */
  readonly timeoutMs?: number;
}

export const sharedTable: OptionTable<SharedLedgerOptions> = {
  log: { is: [(value) => typeof value === "function", "be a function such as createRaft"] },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  key: { is: [(value) => typeof value === "string", "be a key from `createKey`"] },
  previousKeys: ledgerTable.previousKeys,
  witnesses: ledgerTable.witnesses,
  witnessMs: ledgerTable.witnessMs,
  group: { default: "ledger" },
  publishMs: ledgerTable.publishMs,
  timeoutMs: { default: 10_000 },
};
