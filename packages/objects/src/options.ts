import type { OptionTable } from "@coterie/host";

export interface ObjectsOptions {
  /** The prefix of the objects' keys in the store. All nodes must use the same prefix. */
  readonly prefix?: string | undefined;
  /** How long a call waits for its result, including retries on other nodes. */
  readonly timeoutMs?: number | undefined;
  /** How long a method or an alarm handler may run. It is then abandoned, and changes nothing. */
  readonly methodTimeoutMs?: number | undefined;
  /** How long the objects of a failed node wait before they move to other nodes. */
  readonly leaseMs?: number | undefined;
  /** How long an object stays in memory after its last call. */
  readonly idleMs?: number | undefined;
  /** How many objects this node keeps in memory. Beyond this number, idle objects sleep early. */
  readonly awakeMax?: number | undefined;
  /** How many calls may wait for one object. Further calls fail with `BusyError`. */
  readonly queueMax?: number | undefined;
  /** How many calls from this node may wait for all objects together. Further calls fail with `BusyError`. */
  readonly callsMax?: number | undefined;
  /** How many of its latest broadcasts each object stores for subscribers that resume. */
  readonly broadcastsKept?: number | undefined;
  /** How many results of calls with an `id` each object stores. */
  readonly idsKept?: number | undefined;
}

/** Calls end long before the record of a deleted object is removed, so a retry always finds that record. */
export const timeoutMsMax = 600_000;

const isPrefix = (value: unknown): boolean =>
  typeof value === "string" && value !== "" && value.length <= 100 && value.isWellFormed();

export const objectsTable: OptionTable<ObjectsOptions> = {
  prefix: { default: "$objects/", is: [isPrefix, "be a string of 1 to 100 characters"] },
  timeoutMs: { default: 30_000, min: 1, max: timeoutMsMax },
  methodTimeoutMs: { default: 20_000, min: 1, max: timeoutMsMax },
  leaseMs: { default: 3_000, min: 100, max: 600_000, whole: true },
  idleMs: { default: 30_000, min: 1 },
  awakeMax: { default: 10_000, min: 1, whole: true },
  queueMax: { default: 1_000, min: 1, max: 10_000, whole: true },
  callsMax: { default: 50_000, min: 1, whole: true },
  broadcastsKept: { default: 1_000, min: 1, max: 50_000, whole: true },
  idsKept: { default: 1_000, min: 1, max: 10_000, whole: true },
};
