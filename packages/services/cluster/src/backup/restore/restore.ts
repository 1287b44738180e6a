import { serveDocuments } from "@coterie/crdt-sync";
import { groupsOf } from "../../core/shard-nodes.ts";
import { versionOfService } from "../../services/list.ts";
import { Archive } from "../format/archive.ts";
import { type FullHeader, newerBackup, readBackup } from "../format/backup-file.ts";
import type { SegmentHeader } from "../format/layout.ts";
import { isDamage } from "../format/objects.ts";
import { awaitStop } from "../ownership/takeover.ts";
import type { RestoreSettings } from "../settings.ts";
import { findPaths } from "./paths.ts";
import { noBase } from "./points.ts";
import {
  importDocument,
  isOtherCluster,
  otherRestore,
  Replay,
  type ReplayParts,
  tokensOfCopy,
} from "./replay.ts";
import { RestoreFolder } from "./restore-folder.ts";

/** Opens a backup for reading. It is read twice. */
export type BackupSource = () => AsyncIterable<Uint8Array>;

/** A backup file, or a continuous backup. The latter's settings are only needed, and checked, if the node restores it. */
export type Restore = BackupSource | { readonly settings: () => RestoreSettings };

/**
 * Checks a backup, and writes it to the disk of a node that has not begun its cluster yet. After a crash, the next start calls
 * this again. Throws `ClusterBackupError`, the signal's reason, and the disk's errors.
 */
export function restoreBackup(restore: Restore, parts: ReplayParts): Promise<FullHeader> {
  return typeof restore === "function"
    ? restoreFile(restore, parts)
    : restoreContinuous(restore.settings(), parts);
}

async function restoreContinuous(settings: RestoreSettings, parts: ReplayParts): Promise<FullHeader> {
  const { host, origin, options, signal, tell } = parts;
  const [{ clock }, { at, branch }] = [host, settings];
  const archive = new Archive(settings, clock, signal, { isPatient: true, remembers: true, tell });
  let folder: RestoreFolder | undefined;
  const name = options.cluster ?? "coterie";
  const asker = { clock, signal };
  const replaces = options.autoRestore ? await awaitStop(archive, name, asker, tell) : undefined;
  const [isAuto, acceptsLoss] = [options.autoRestore !== undefined, settings.onLoss !== undefined];
  for await (const path of findPaths(archive, {
    at,
    branch,
    cluster: name,
    clock,
    replaces,
    isAuto,
    acceptsLoss,
  })) {
    const { cluster, services, time, run, clusterVersion } = path.header;
    demandReadable(parts, path.header);
    if (!folder) {
      folder = await RestoreFolder.open(host.disk);
      // An interrupted restore may have merged other documents.
      const saved = folder.checkpoint;
      if (saved.run === undefined && (origin.afterReplay?.time ?? time) > time) throw otherRestore();
      if (saved.merged !== undefined && saved.run !== run.id) throw otherRestore();
    }
    await using replay = new Replay(parts, path, folder);
    try {
      await replay.run(settings);
    } catch (error) {
      if (replay.hasPathFailed && isDamage(error)) continue;
      throw error;
    }
    for (const warning of path.warnings) tell(warning, true);
    if (path.loss !== undefined) settings.onLoss?.(path.loss);
    return { cluster, services, takenAt: time, clusterVersion };
  }
  throw noBase(archive);
}

async function restoreFile(source: BackupSource, parts: ReplayParts): Promise<FullHeader> {
  const { host, raft, origin, options, signal } = parts;
  const read = async function* (): AsyncIterable<Uint8Array> {
    for await (const chunk of source()) {
      signal.throwIfAborted();
      yield chunk;
    }
  };
  const versions: Record<string, number> = {};
  const { cluster, services, tokens, counts, takenAt, clusterVersion } = await readBackup(
    read(),
    async (part) => {
      if ("group" in part) versions[part.group] = part.version;
    },
  );
  demandReadable(parts, { services, counts, versions, clusterVersion });
  if (origin.afterReplay?.restoredAfter) throw otherRestore();
  const isCopy = isOtherCluster(parts, cluster);
  await origin.update({
    restored: services,
    restoredTokens: isCopy ? tokensOfCopy(parts, cluster, tokens) : tokens,
    restoredCounts: counts,
    restoredTime: takenAt,
    isFromBackup: true,
    afterReplay: isCopy ? { time: takenAt, pausesQueues: true, restoredAfter: undefined } : undefined,
  });
  await using documents = services.includes("documents")
    ? await serveDocuments(host, options.documents)
    : undefined;
  await readBackup(read(), (part) =>
    "group" in part ? raft.beginFrom(part.group, part) : importDocument(documents, part, signal),
  );
  return { cluster, services, takenAt, clusterVersion };
}

function demandReadable(
  { host, serviceList, release }: ReplayParts,
  {
    services,
    counts,
    versions,
    clusterVersion = 0,
  }: Pick<SegmentHeader, "services" | "counts" | "versions" | "clusterVersion">,
): void {
  if (clusterVersion > release.latest)
    throw newerBackup(undefined, `The backup has cluster version ${clusterVersion}`);
  const unknown = services.find((name) => !serviceList.has(name));
  if (unknown !== undefined)
    throw newerBackup(undefined, `The backup has the service ${unknown}, which this release does not have`);
  for (const service of services) {
    const version = Math.max(0, ...groupsOf([service], counts).map((group) => versions[group] ?? 0));
    if (version > versionOfService(host, serviceList.get(service)!, counts))
      throw newerBackup(undefined, `The backup needs version ${version} of the service ${service}`);
  }
}
