import { createReadStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createMembership, withSeedLookup } from "@coterie/gossip";
import { createHost, OutdatedFolderError } from "@coterie/host";
import { PartStack } from "@coterie/host/internal";
import { errorText, type Host, openLog } from "@coterie/node-kit";
import { useMiddleware } from "@coterie/node-kit/internal";
import { refuseUnknown } from "@coterie/options";
import { consensusOptionNames } from "@coterie/replication/internal";
import { closedLinks } from "@coterie/service-kit/internal/node";
import { memoryDisk } from "@coterie/storage";
import { InsecureAddressError, keysFromSecrets } from "@coterie/transport";
import { autoSettings, isAuto } from "../backup/restore/auto-restore.ts";
import {
  backupSettings,
  isContinuous,
  type RestoreSettings,
  refuseKeyWithoutUrl,
  refuseUnusedVariables,
  restoreSettings,
} from "../backup/settings.ts";
import { checkKey } from "../backup/weak-key.ts";
import { type ClusterOptions, informing, logOf } from "../cluster-options.ts";
import { ClusterBackupError, ClusterOptionError } from "../errors.ts";
import { LocalClients } from "../local/local-clients.ts";
import type { Endpoint } from "../local/local-socket.ts";
import { sharedSettings } from "../local/shared-settings.ts";
import { withFolder } from "../services/options.ts";
import {
  historyVariable,
  type SettingsAtStart,
  settingsAtStart,
  shardVariables,
} from "../settings/settings.ts";
import { withTokenVariable } from "../tokens/token-options.ts";
import { inStep } from "./aligned-clock.ts";
import type { ClusterNode } from "./cluster-node.ts";
import { addressesOfSeeds, greetSeeds, type SeedAddresses } from "./founding/seed-search.ts";
import { withoutMemberLines } from "./members/without-member-lines.ts";
import { measureMachine } from "./quota/capacity.ts";
import { startNode } from "./start-cluster.ts";
import type { NodeStartOptions } from "./start-options.ts";

const secretAdvice =
  "set the option secret or COTERIE_SECRET to the same random text on all nodes, or listen on 127.0.0.1";
const closedAdvice =
  "A node without seeds admits other nodes only if it has COTERIE_LISTEN or COTERIE_SECRET.";

/** How a node runs in its process. */
export interface NodeMode {
  /** Whether the node keeps the process running. */
  readonly keepAlive: boolean;
  /** libzmq can abort the process when a worker thread ends. */
  readonly isInThread?: boolean;
  /** The id of the client through which this process will use the node. */
  readonly client?: string | undefined;
  readonly onListening?: (endpoint: Endpoint | undefined) => void;
  /** Makes this node the trial restore of a continuous backup. */
  readonly trial?: { readonly restore: RestoreSettings; readonly onRestored: (time: number) => void };
}

/** The log would refuse the others only after the store was founded, for example without its shards. */
const storeOptionNames: readonly string[] = [
  ...["inMemory", "folder", "shards", "replicas", "historyMs", "colocatesLeaders"],
  ...Object.keys(consensusOptionNames).filter((name) => name !== "needsAllFounders"),
];

/** Starts a node in this thread. Unless it is exclusive or in memory, it serves the other processes of its folder. Throws like `openCluster`. */
export async function openNode(options: ClusterOptions, mode: NodeMode): Promise<ClusterNode> {
  refuseUnknown("The option store", options.store, storeOptionNames, ClusterOptionError);
  const gateway = withTokenVariable(options.gateway);
  // Only the process that gets the folder tells about it.
  const lines: string[] = [];
  const settings = await settingsAtStart({ ...options, log: (line) => lines.push(line) });
  const { id, cluster, listen, advertise, secrets, certificates, seeds, restore: backup } = settings;
  // A test that asks for a node in memory must not write to the backup of its environment.
  const backupOptions = options.backup ?? (options.inMemory ? false : undefined);
  refuseKeyWithoutUrl(backupOptions, backup);
  const continuousBackup = backupSettings(
    backupOptions,
    process.env,
    options.inMemory ? undefined : settings.directory,
  );
  if (continuousBackup) await checkKey(continuousBackup, settings.isFirstStart);
  // Before the folder exists, because the next start would not be the first.
  const backups = { continuousBackup, restore: undefined, ...restoreOf(settings, options, mode) };
  const scratch = options.inMemory ? await mkdtemp(join(tmpdir(), "coterie-")) : undefined;
  const directory = scratch ?? settings.directory;
  const stack = new PartStack();
  let failed: AbortSignal | undefined;
  try {
    if (scratch) stack.defer(() => rm(scratch, { recursive: true, force: true }));
    const log = openLog(options.logger, { node: id });
    stack.defer(() => log.close());
    const early: string[] = [];
    let report = (text: string): void => void early.push(text);
    // If `createHost` fails, the next start may not be the first.
    if (settings.isFirstStart) await settings.store();
    const real: Host = await createHost({
      id,
      cluster,
      listen,
      directory,
      keepAlive: mode.keepAlive,
      logger: options.logger,
      ...(scratch && { disk: memoryDisk }),
      transport: {
        // Raft and gossip detect failures. These heartbeats only find stuck connections.
        heartbeatIntervalMs: 4_000,
        onRefused: ({ peer, address, reason, by }) => {
          const where = address === "" || address === peer ? "" : ` (address of ${peer}: ${address})`;
          const text =
            by === "here" ? `${id} refuses ${peer}: ${reason}` : `${peer} refuses ${id}: ${reason}${where}`;
          const mayBeClosed =
            secrets.length === 0 && !certificates && /handshake fails|no security/.test(reason);
          report(mayBeClosed ? `${text}. ${closedAdvice}` : text);
        },
        ...(mode.isInThread && { sockets: "net" }),
        ...(advertise && { advertise }),
        ...(secrets.length > 0 && { security: keysFromSecrets(secrets) }),
        ...(certificates && { certificates }),
        ...(options.curve !== undefined && { curve: options.curve }),
        ...((settings.isClosed || mode.trial) && closedLinks()),
      },
    });
    stack.use(real);
    failed = real.failed;
    await settings.store();
    lines.forEach(informing(options, log));
    const locals = new LocalClients(real);
    stack.use(locals);
    const isShared = !scratch && !options.exclusive;
    const endpoint = isShared || mode.isInThread ? await locals.listen() : undefined;
    mode.onListening?.(endpoint);
    const notice = { endpoint: isShared ? endpoint : undefined, client: mode.client };
    if (!scratch)
      await locals.announce(directory, { ...notice, settings: sharedSettings(options, id, cluster) });
    const host = inStep(real);
    useMiddleware(host, options.middleware);
    const seeded = withSeedLookup(host, (problem) => host.warn(problem));
    // Raft notices a failed leader by itself, so gossip may take its time.
    const membership = createMembership(withoutMemberLines(seeded), {
      cluster,
      seeds,
      seedsAtOnce: 4,
      settings: { probeIntervalMs: 2_000 },
    });
    stack.use(membership);
    // `auto` stays set. So it must not let a node that is cut off from its seeds begin a second cluster.
    const onlyJoins = seeds.length > 0 && (backup === undefined || isAuto(backup));
    const founders = settings.founders ?? (onlyJoins ? [] : [id]);
    const mustSearch = settings.founders === undefined && seeds.length > 0 && !onlyJoins;
    const peerAddresses = (): Promise<SeedAddresses> => addressesOfSeeds(seeds);
    const seedAddresses = mustSearch ? peerAddresses : undefined;
    const hasFixedAddress = !listen.endsWith(":*");
    const watchProblems = (write: typeof report): void => {
      report = write;
      for (const text of early.splice(0)) write(text);
    };
    const stateFolder = scratch ? undefined : resolve(directory, "state");
    const folders = {
      data: scratch ? undefined : resolve(directory),
      store: withFolder("store", options.store, stateFolder).folder,
      queues: withFolder("queues", options.queues, stateFolder).folder,
    };
    const machine = { stateFolder, quotaBytes: settings.quotaBytes, measure: () => measureMachine(folders) };
    const more = {
      ...backups,
      cluster,
      founders,
      seedAddresses,
      peerAddresses,
      hasFixedAddress,
      watchProblems,
    };
    const logs = { log: logOf(options), decisionLog: options.logger && log };
    const node = await startNode(stack, host, membership, {
      ...options,
      ...more,
      ...machine,
      store: {
        ...shardVariables(),
        ...options.store,
        historyMs: options.store?.historyMs ?? historyVariable(),
      },
      gateway,
      greetSeeds: (signal) => greetSeeds(host, seeds, signal),
      ...logs,
      zone: settings.zone,
      preferredZone: settings.preferredZone,
    });
    locals.serve(node);
    return node;
  } catch (error) {
    await stack[Symbol.asyncDispose]();
    // The folder is now marked, so the next start catches up.
    if (failed?.reason instanceof OutdatedFolderError) return openNode(options, mode);
    // The transport recommends options that `openCluster` does not have.
    if (error instanceof InsecureAddressError) throw new InsecureAddressError(listen, secretAdvice);
    throw error;
  }
}

function restoreOf(
  { restore: backup, isFirstStart }: SettingsAtStart,
  options: ClusterOptions,
  { trial }: NodeMode,
): Pick<NodeStartOptions, "restore" | "continuousRestore" | "autoRestore" | "onRestored"> {
  if (trial) return { continuousRestore: { settings: () => trial.restore }, onRestored: trial.onRestored };
  if (isAuto(backup))
    return options.inMemory && !options.backup
      ? {}
      : { autoRestore: { settings: autoSettings(options.backup) } };
  if (backup !== undefined && isContinuous(backup))
    return { continuousRestore: { settings: () => restoreSettings(backup, options.backup) } };
  if (isFirstStart && (backup !== undefined || !options.inMemory))
    refuseUnusedVariables(backup as string | undefined);
  return backup === undefined ? {} : { restore: () => readFile(backup as string) };
}

async function* readFile(path: string): AsyncIterable<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: 1_048_576 });
  } catch (cause) {
    throw new ClusterBackupError(`The backup ${path} cannot be read: ${errorText(cause)}`, { cause });
  }
}
