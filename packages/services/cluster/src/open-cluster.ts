import { createReadStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createMembership, withSeedLookup } from "@coterie/gossip";
import { createHost, errorText, type Host, OutdatedFolderError, warnOfUnknown } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";
import { InsecureAddressError, keysFromSecret } from "@coterie/transport";
import { type ClientOptions, connectTo, urlsOf } from "./client/connect.ts";
import type { ClusterHandle } from "./cluster.ts";
import { ClusterBackupError } from "./errors.ts";
import { withTokenVariable } from "./gateway/token-options.ts";
import { inStep } from "./node/in-step.ts";
import { addressesOfSeeds } from "./node/seed-search.ts";
import type { ServicesOptions } from "./node/services.ts";
import { startCluster } from "./node/start-cluster.ts";
import type { ReportingOptions, VotingOptions } from "./options.ts";
import { type NodeOptions, settingsAtStart } from "./settings.ts";

/** Options of `openCluster`. */
export interface ClusterOptions
  extends NodeOptions,
    ClientOptions,
    VotingOptions,
    ReportingOptions,
    ServicesOptions {
  /** Keeps all data in memory, for tests and scripts. The node does not vote next to nodes with disks. Default: false. */
  readonly inMemory?: boolean;
  /** Aborts the wait for the cluster during startup. */
  readonly signal?: AbortSignal;
}

const optionNames: Readonly<Record<keyof ClusterOptions, true>> = {
  url: true,
  token: true,
  id: true,
  directory: true,
  cluster: true,
  listen: true,
  advertise: true,
  seeds: true,
  founders: true,
  secret: true,
  restore: true,
  gateway: true,
  version: true,
  log: true,
  documents: true,
  voters: true,
  steadyMs: true,
  replaceAfterMs: true,
  coordination: true,
  store: true,
  queues: true,
  tasks: true,
  inMemory: true,
  signal: true,
};

const secretAdvice =
  "set the option secret or COTERIE_SECRET to the same random text on all nodes, or listen on 127.0.0.1";

/**
 * Starts this process as a node of a cluster. Without options, it is a cluster of one node, with its data in `data/coterie`.
 * Resolves once the node is a member and has caught up. Until then, it waits for the other nodes without a time limit.
 *
 * Throws `ClusterOptionError`, `ClusterBackupError`, what `createHost` throws, or the signal's reason. If it throws, nothing stays open.
 */
export async function openCluster(options: ClusterOptions = {}): Promise<ClusterHandle> {
  warnOfUnknown("openCluster", options, optionNames);
  // A test that asks for a node in memory must not reach the cluster of its environment.
  const urls = options.inMemory && options.url === undefined ? [] : urlsOf(options);
  if (urls.length > 0) return connectTo(urls, options);
  const { log = (line: string): void => console.error(`coterie: ${line}`) } = options;
  const gateway = withTokenVariable(options.gateway);
  const settings = await settingsAtStart({ ...options, log });
  const { id, cluster, listen, advertise, secret, seeds, restore: backup } = settings;
  const scratch = options.inMemory ? await mkdtemp(join(tmpdir(), "coterie-")) : undefined;
  const directory = scratch ?? settings.directory;
  const closing: (() => PromiseLike<void>)[] = [];
  const close = async (): Promise<void> => {
    for (const part of closing.splice(0).reverse()) await part();
  };
  let failed: AbortSignal | undefined;
  try {
    if (scratch) closing.push(() => rm(scratch, { recursive: true, force: true }));
    const early: string[] = [];
    let report = (text: string): void => void early.push(text);
    const real: Host = await createHost({
      id,
      cluster,
      listen,
      directory,
      undecided: true,
      ...(scratch && { disk: memoryDisk }),
      transport: {
        // Raft and gossip detect failures. These heartbeats only find stuck connections.
        heartbeatIntervalMs: 4_000,
        onRefused: ({ peer, address, reason, by }) => {
          const where = address === "" || address === peer ? "" : ` (address of ${peer}: ${address})`;
          report(
            by === "here" ? `${id} refuses ${peer}: ${reason}` : `${peer} refuses ${id}: ${reason}${where}`,
          );
        },
        ...(advertise && { advertise }),
        ...(secret && { security: keysFromSecret(secret) }),
      },
    });
    closing.push(() => real[Symbol.asyncDispose]());
    failed = real.failed;
    const host = inStep(real);
    const seeded = withSeedLookup(host, (problem) => host.warn?.(problem));
    // Raft notices a failed leader by itself, so gossip may take its time.
    const membership = createMembership(seeded, { cluster, seeds, settings: { probeIntervalMs: 2_000 } });
    closing.push(() => membership[Symbol.asyncDispose]());
    const founders = settings.founders ?? (seeds.length > 0 && backup === undefined ? [] : [id]);
    const restore = backup === undefined ? undefined : () => readFile(backup);
    const mustSearch = settings.founders === undefined && seeds.length > 0;
    const seedAddresses = mustSearch ? () => addressesOfSeeds(seeds) : undefined;
    const hasFixedAddress = !listen.endsWith(":*");
    const watchProblems = (write: typeof report): void => {
      report = write;
      for (const text of early.splice(0)) write(text);
    };
    const more = { cluster, founders, restore, seedAddresses, log, hasFixedAddress, watchProblems };
    return await startCluster(host, membership, { ...options, ...more, gateway }, close);
  } catch (error) {
    await close();
    // The folder is now marked, so the next start catches up.
    if (failed?.reason instanceof OutdatedFolderError) return openCluster(options);
    // The transport recommends options that `openCluster` does not have.
    if (error instanceof InsecureAddressError) throw new InsecureAddressError(listen, secretAdvice);
    throw error;
  }
}

async function* readFile(path: string): AsyncIterable<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: 1_048_576 });
  } catch (cause) {
    throw new ClusterBackupError(`The backup ${path} cannot be read: ${errorText(cause)}`, { cause });
  }
}
