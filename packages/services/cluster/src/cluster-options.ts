import { type Log, withoutContext } from "@coterie/node-kit";
import { printable } from "@coterie/options/internal";
import type { ClientOptions } from "./client/connect.ts";
import type { ReportingOptions, VotingOptions } from "./options.ts";
import type { ServicesOptions } from "./services/options.ts";
import type { NodeOptions } from "./settings/settings.ts";

/** Options of `openCluster`. */
export interface ClusterOptions
  extends NodeOptions,
    ClientOptions,
    VotingOptions,
    ReportingOptions,
    ServicesOptions {
  /** Keeps all data in memory, for tests and scripts. The node does not vote next to nodes with disks. Default: false. */
  readonly inMemory?: boolean;
  /**
   * Runs the node in a worker thread, so that a busy application causes no election. In a bundled program, pass the path or URL of
   * a bundle of `@coterie/cluster/thread`. Default: false.
   */
  readonly thread?: boolean | string | URL;
  /** Throws `FolderInUseError` if the folder is in use, and shares the node with no other call of `openCluster`. Default: false. */
  readonly exclusive?: boolean;
  /** Aborts the wait for the cluster during startup. */
  readonly signal?: AbortSignal;
}

export const optionNames: Readonly<Record<keyof ClusterOptions, true>> = {
  url: true,
  token: true,
  id: true,
  directory: true,
  cluster: true,
  listen: true,
  advertise: true,
  seeds: true,
  founders: true,
  zone: true,
  preferredZone: true,
  quotaBytes: true,
  secret: true,
  previousSecret: true,
  certificates: true,
  curve: true,
  backup: true,
  restore: true,
  gateway: true,
  version: true,
  log: true,
  logger: true,
  middleware: true,
  documents: true,
  voters: true,
  steadyMs: true,
  replaceAfterMs: true,
  coordination: true,
  store: true,
  queues: true,
  tasks: true,
  inMemory: true,
  thread: true,
  exclusive: true,
  signal: true,
};

/** The option `log`, or its default. */
export function logOf({ log, logger }: ClusterOptions): (line: string) => void {
  return log ?? (logger ? () => {} : (line) => console.error(`coterie: ${printable(line, "message")}`));
}

/** Returns a function that writes a line to the options `logger` and `log`. */
export function informing(options: ClusterOptions, log: Log): (line: string) => void {
  return (line) => {
    log.write("info", line);
    withoutContext(() => logOf(options)(line));
  };
}
