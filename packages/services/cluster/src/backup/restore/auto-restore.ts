import { existsSync } from "node:fs";
import { plainValue } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { ClusterBackupError, ClusterOptionError } from "../../errors.ts";
import { FolderBucket } from "../buckets/folder-bucket.ts";
import { Archive } from "../format/archive.ts";
import { type BackupOptions, hasBackup, type RestoreSettings, restoreSettings } from "../settings.ts";

/** Whether the option `restore` asks for the node's own continuous backup, if that has begun. A file with this name stays a file. */
export const isAuto = (restore: unknown): boolean =>
  typeof restore === "string" && restore.toLowerCase() === "auto" && !existsSync(restore);

/** Returns a function that gives the settings. Both throw `ClusterOptionError`. */
export function autoSettings(
  backup: BackupOptions | false | undefined,
  env: NodeJS.ProcessEnv = process.env,
): () => RestoreSettings {
  if (!hasBackup(backup, env))
    throw new ClusterOptionError(
      "restore (COTERIE_RESTORE) is auto, but this node has no continuous backup. Set COTERIE_BACKUP_URL, or give restore the URL or the path of a backup.",
    );
  const fixed = ["COTERIE_RESTORE_AT", "COTERIE_RESTORE_BRANCH"].find((name) => plainValue(env[name] ?? ""));
  if (fixed !== undefined)
    throw new ClusterOptionError(
      `${fixed} cannot be combined with COTERIE_RESTORE=auto, because every later loss of the disks would go back to the same data. Remove it, or set COTERIE_RESTORE to the backup's URL for this one restore.`,
    );
  return () => restoreSettings({}, backup, { ...env, COTERIE_RESTORE: undefined });
}

/** Whether it is certain that no cluster has stored data at this place. Throws `ClusterBackupError`, and the signal's reason. */
export async function isUnused(
  settings: RestoreSettings,
  clock: Clock,
  signal: AbortSignal,
  tell?: (text: string) => void,
): Promise<boolean> {
  const { bucket } = settings;
  if (bucket instanceof FolderBucket && !existsSync(bucket.url))
    throw new ClusterBackupError(
      `The backup's folder ${bucket.url} does not exist. Mount its disk. If this is the first start, create the folder.`,
    );
  return new Archive(settings, clock, signal, { isPatient: true, tell }).isEmpty();
}
