import type { NodeId } from "@coterie/ports";

/** Unique id of a transaction, `node:log:time:number`: the coordinator's node and log, the start time and a serial number. */
export type TransactionId = string;

export interface TransactionOrigin {
  readonly node: NodeId;
  /** Distinguishes the coordinator's log from earlier logs of the same node. */
  readonly log: string;
  /** Start time in milliseconds since 1970, by the coordinator's wall clock. */
  readonly startedAt: number;
  /** Unique in the log. */
  readonly serial: number;
}

export function transactionId({ node, log, startedAt, serial }: TransactionOrigin): TransactionId {
  return [node, log, startedAt.toString(36), serial.toString(36)].join(":");
}

/** The last parsed id. Cached, because the same id is usually parsed many times in a row. */
let latest: { readonly id: TransactionId; readonly origin: TransactionOrigin | undefined } | undefined;

/** Parses an id. Returns undefined if it is invalid. */
export function originOf(id: TransactionId): TransactionOrigin | undefined {
  if (latest?.id !== id) latest = { id, origin: read(id) };
  return latest.origin;
}

function read(id: TransactionId): TransactionOrigin | undefined {
  const parts = id.split(":");
  if (parts.length !== 4 || parts.some((part) => part === "")) return undefined;
  const [node, log, startedAt, serial] = parts as [string, string, string, string];
  return { node, log, startedAt: Number.parseInt(startedAt, 36), serial: Number.parseInt(serial, 36) };
}

/**
 * What decides a transaction in place of its coordinator: the acceptors of Paxos Commit, or a replicated log. The arbiter is
 * part of the id, after the log's name, so participants need not store it before they vote.
 */
export type Arbiter = "acceptors" | "replicas";

/** Returns undefined if the coordinator or the transaction's nodes decide. */
export function arbiterOf(id: TransactionId): Arbiter | undefined {
  const log = originOf(id)?.log ?? "";
  const mark = log.slice(log.indexOf(".") + 1);
  return mark === "acceptors" || mark === "replicas" ? mark : undefined;
}

export function startOf(id: TransactionId): number {
  return originOf(id)?.startedAt ?? 0;
}

/** Compares two transactions by age. The order is total, and is the same at all participants. */
export function isOlder(a: TransactionId, b: TransactionId): boolean {
  const byAge = startOf(a) - startOf(b);
  return byAge === 0 ? a < b : byAge < 0;
}

/** Identifies a participant by its node and its name on that node. */
export interface Site {
  readonly node: NodeId;
  readonly name: string;
}

export function siteKey({ node, name }: Site): string {
  return `${node}/${name}`;
}

export function siteOf(key: string): Site {
  const slash = key.indexOf("/");
  return { node: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** The name of the participant that finishes the branches which other nodes have prepared in a database. No user can choose it. */
export const takeoverName = (participant: string): string => `${participant}/peers`;

export const isTakeover = (name: string): boolean => name.endsWith(takeoverName(""));

/** The name of the participant whose branches a takeover finishes. Any other name is its own. */
export const ownerNameOf = (name: string): string =>
  isTakeover(name) ? name.slice(0, -takeoverName("").length) : name;
