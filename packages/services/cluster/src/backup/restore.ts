import { serveDocuments } from "@coterie/crdt-sync";
import type { Host } from "@coterie/host";
import type { RaftGroupsHandle } from "@coterie/raft";
import { groupsOf } from "../core/shard-nodes.ts";
import { ClusterBackupError } from "../errors.ts";
import type { Origin } from "../node/origin.ts";
import { versionOfService } from "../node/service-machines.ts";
import { type ServicesOptions, unknownService } from "../node/services.ts";
import { Archive } from "./archive.ts";
import { type BackupHeader, newerBackup, readBackup } from "./backup-file.ts";
import { findPoint } from "./points.ts";
import { replay } from "./replay.ts";
import type { RestoreSettings } from "./settings.ts";

/** Opens a backup for reading. It is read twice. */
export type BackupSource = () => AsyncIterable<Uint8Array>;

/** A backup file, or a continuous backup. The latter's settings are only needed, and checked, if the node restores it. */
export type Restore = BackupSource | { readonly settings: () => RestoreSettings };

/**
 * Checks a backup, and writes it to the disk of a node that has not begun its cluster yet. After a crash, the next start repeats
 * this. Throws `ClusterBackupError`, the signal's reason, and the disk's errors.
 */
export async function restoreBackup(
  restore: Restore,
  parts: {
    readonly host: Host;
    readonly raft: RaftGroupsHandle;
    readonly origin: Origin;
    readonly options: ServicesOptions;
    readonly signal: AbortSignal;
    readonly tell: (text: string, isProblem?: boolean) => void;
  },
): Promise<BackupHeader> {
  const { host, raft, origin, options, signal } = parts;
  const settings = typeof restore === "function" ? undefined : restore.settings();
  const archive =
    settings && new Archive(settings, host.clock, signal, { isPatient: true, tell: parts.tell });
  const point = archive && (await findPoint(archive, settings.at));
  const read = async function* (): AsyncIterable<Uint8Array> {
    for await (const chunk of typeof restore === "function" ? restore() : archive!.parts(point!.base)) {
      signal.throwIfAborted();
      yield chunk;
    }
  };
  const versions = new Map<string, number>();
  const base = await readBackup(read(), async (part) => {
    if ("group" in part) versions.set(part.group, part.version);
  });
  const { services, tokens, counts } = point ? { ...point.header, tokens: point.tokens } : base;
  for (const [group, version] of Object.entries(point?.header.versions ?? {})) versions.set(group, version);
  const unknown = unknownService(services);
  if (unknown !== undefined)
    throw newerBackup(undefined, `The backup has the service ${unknown}, which this release does not have`);
  for (const service of services) {
    const version = Math.max(0, ...groupsOf([service], counts).map((group) => versions.get(group) ?? 0));
    if (version > (await versionOfService(host, service, counts !== undefined)))
      throw newerBackup(undefined, `The backup needs version ${version} of the service ${service}`);
  }
  // An interrupted restore may have merged later documents, and may have begun to fill the logs.
  if (origin.afterReplay && origin.afterReplay.time > (point?.header.time ?? -1))
    throw new ClusterBackupError(
      "The restore of another backup, or of a later time, into this folder was interrupted. Empty the folder.",
    );
  if (point)
    for (const name of groupsOf(origin.restored ?? [], origin.restoredCounts)) await raft.destroy(name);
  const afterReplay = point && {
    time: point.header.time,
    pausesQueues: settings.paused === true,
    restoredAfter: point.restoredAfter,
  };
  const takenAt = point?.header.time ?? base.takenAt;
  await origin.update({
    restored: services,
    restoredTokens: tokens,
    restoredCounts: counts,
    restoredTime: takenAt,
    afterReplay,
    isFromBackup: true,
  });
  await using documents =
    services.includes("documents") && !settings?.skipsDocuments
      ? await serveDocuments(host, options.documents)
      : null;
  await readBackup(read(), async (part) => {
    if ("group" in part) return raft.beginFrom(part.group, part);
    const chunks: Uint8Array[] = [];
    for await (const chunk of part.chunks) chunks.push(chunk);
    await documents?.import({ name: part.document, bytes: Buffer.concat(chunks) }, { signal });
  });
  if (point) await replay(archive, point, raft, documents);
  return { cluster: base.cluster, services, takenAt };
}
