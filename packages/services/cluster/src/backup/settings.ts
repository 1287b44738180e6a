import { statSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import {
  chooseOptions,
  isDate,
  type OptionTable,
  plainValue,
  unexpandedVariable,
  warnOfSetting,
  warnOfUnknown,
} from "@coterie/host";
import { ClusterOptionError } from "../errors.ts";
import { withHome } from "../settings/paths.ts";
import type { ArchiveSettings } from "./archive.ts";
import type { Bucket } from "./bucket.ts";
import { FolderBucket } from "./folder-bucket.ts";
import { S3Bucket } from "./s3-bucket.ts";

/** Where a continuous backup is, and how to get access to it. */
export interface BackupLocation {
  /** `s3://BUCKET/PREFIX`, or the path of a folder. `COTERIE_BACKUP_URL`. */
  readonly url?: string | undefined;
  /** Encrypts the backup. A random text of at least 32 characters. `COTERIE_BACKUP_KEY`. */
  readonly key?: string | undefined;
  /** The address of an S3-compatible server. `AWS_ENDPOINT_URL_S3` or `AWS_ENDPOINT_URL`. Default: Amazon S3. */
  readonly endpoint?: string | undefined;
  /** `AWS_REGION` or `AWS_DEFAULT_REGION`. Default: `us-east-1`. */
  readonly region?: string | undefined;
  /** `AWS_ACCESS_KEY_ID`. */
  readonly accessKeyId?: string | undefined;
  /** `AWS_SECRET_ACCESS_KEY`. */
  readonly secretAccessKey?: string | undefined;
  /** `AWS_SESSION_TOKEN`. */
  readonly sessionToken?: string | undefined;
}

interface BackupLimits {
  /** How far back every point stays restorable. At least an hour. `COTERIE_BACKUP_RETENTION_MS`. Default: 7 days. */
  readonly retentionMs?: number;
  /** The time between two uploads of changes. Default: 500. */
  readonly intervalMs?: number;
  /** How much of each service's log a node keeps while the bucket fails. Beyond that, the backup gets a gap. Default: 256 MiB. */
  readonly backlogBytesMax?: number;
}

/** Options of the continuous backup. Use the same on all nodes. */
export interface BackupOptions extends BackupLocation, BackupLimits {}

/** Restores a continuous backup. The key and the credentials default to those of the option `backup`. */
export interface RestoreOptions extends BackupLocation {
  /** Restores the last point up to this time. A text needs a time zone. `COTERIE_RESTORE_AT`. Default: the latest point. */
  readonly at?: Date | number | string | undefined;
  /** Pauses all restored queues, so that no job runs before you resume them. `COTERIE_RESTORE_PAUSED`. Default: false. */
  readonly paused?: boolean | undefined;
}

export interface BackupSettings extends ArchiveSettings, Required<BackupLimits> {}

export interface RestoreSettings extends ArchiveSettings {
  readonly at?: number | undefined;
  readonly paused?: boolean | undefined;
  /** For a trial restore that does not know the schemas of the documents. */
  readonly skipsDocuments?: boolean | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

const limitsTable: OptionTable<BackupLimits> = {
  retentionMs: { default: 7 * 86_400_000, min: 3_600_000, max: Number.POSITIVE_INFINITY },
  intervalMs: { default: 500, min: 10, max: 3_600_000 },
  backlogBytesMax: { default: 256 * 2 ** 20, min: 0, max: Number.MAX_SAFE_INTEGER },
};
const locationNames: Readonly<Record<keyof BackupLocation, true>> = {
  ...{ url: true, key: true, endpoint: true, region: true },
  ...{ accessKeyId: true, secretAccessKey: true, sessionToken: true },
};
const keyLengthMin = 32;

const variable = (env: Environment, ...names: readonly string[]): string | undefined =>
  names.map((name) => plainValue(env[name] ?? "")).find(Boolean);

/** Whether a node with this option makes a continuous backup. */
export const hasBackup = (
  options: BackupOptions | false | undefined,
  env: Environment = process.env,
): boolean => options !== false && (options ?? variable(env, "COTERIE_BACKUP_URL")) !== undefined;

/** Completes the option `backup` with the environment variables. Throws `ClusterOptionError`. */
export function backupSettings(
  options: BackupOptions | false | undefined,
  env: Environment = process.env,
): BackupSettings | undefined {
  if (!hasBackup(options, env)) return undefined;
  if (options !== undefined && (typeof options !== "object" || options === null))
    throw new ClusterOptionError("backup must be an object such as { url, key }, or false.");
  const given = options ?? {};
  warnOfUnknown("backup", given, { ...locationNames, ...limitsTable });
  const retention = variable(env, "COTERIE_BACKUP_RETENTION_MS");
  const { retentionMs = retention && Number(retention), intervalMs, backlogBytesMax } = given;
  const limits = { retentionMs, intervalMs, backlogBytesMax } as BackupLimits;
  return {
    ...archiveSettings(given, env),
    ...chooseOptions("backup", limits, limitsTable, ClusterOptionError),
  };
}

/** Whether `restore` names a continuous backup, and not a file. */
export function isContinuous(restore: string | RestoreOptions): boolean {
  if (typeof restore !== "string" || /^[a-z][a-z\d]+:\/\//i.test(restore)) return true;
  return statSync(restore, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** Completes the option `restore` with the option `backup` and the environment variables. Throws `ClusterOptionError`. */
export function restoreSettings(
  restore: string | RestoreOptions,
  backup: BackupOptions | false | undefined,
  env: Environment = process.env,
): RestoreSettings {
  const given = typeof restore === "string" ? { url: restore } : restore;
  warnOfUnknown("restore", given, { ...locationNames, at: true, paused: true });
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  const url = given.url ?? variable(env, "COTERIE_RESTORE");
  const paused = String(given.paused ?? variable(env, "COTERIE_RESTORE_PAUSED") ?? false);
  if (!/^(true|false|1|0)$/.test(paused))
    throw new ClusterOptionError(
      `restore.paused (COTERIE_RESTORE_PAUSED) must be true or false, not ${paused}.`,
    );
  return {
    ...archiveSettings({ ...backup, ...Object.fromEntries(defined), ...(url && { url }) }, env),
    at: timeOf(given.at ?? variable(env, "COTERIE_RESTORE_AT")),
    paused: paused === "true" || paused === "1",
  };
}

/** Warns of the variables that only the restore of a continuous backup uses. `path` is the file to restore, if there is one. */
export function warnOfUnusedTime(path: string | undefined, env: Environment = process.env): void {
  const name = ["COTERIE_RESTORE_AT", "COTERIE_RESTORE_PAUSED"].find((one) => variable(env, one));
  const reason = path === undefined ? "COTERIE_RESTORE is not set" : `${path} is not a continuous backup`;
  if (name !== undefined) warnOfSetting(`${name} is ignored, because ${reason}.`);
}

/** Milliseconds since 1970. Throws `ClusterOptionError`. */
export function timeOf(at: RestoreOptions["at"]): number | undefined {
  if (at === undefined) return undefined;
  const hasZone = typeof at === "string" && /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d.*(Z|[+-]\d\d:?\d\d)$/i.test(at);
  const time = hasZone || typeof at === "number" || isDate(at) ? new Date(at).getTime() : Number.NaN;
  if (!Number.isNaN(time)) return time;
  throw new ClusterOptionError(
    `The time to restore (COTERIE_RESTORE_AT) must have a time zone, as in 2027-01-31T14:05:00Z, not ${String(at)}.`,
  );
}

/** Throws `ClusterOptionError`. */
export function archiveSettings(given: BackupLocation, env: Environment = process.env): ArchiveSettings {
  const { url = variable(env, "COTERIE_BACKUP_URL"), key = variable(env, "COTERIE_BACKUP_KEY") } = given;
  const bucket = bucketAt(url, given, env);
  if (typeof key !== "string" || key.length < keyLengthMin)
    throw new ClusterOptionError(
      `The backup at ${bucket.url} needs a key of at least ${keyLengthMin} characters in backup.key (COTERIE_BACKUP_KEY). For a new backup, create one with "openssl rand -hex 32", and keep a copy outside the cluster.`,
    );
  return { bucket, key };
}

function bucketAt(url: unknown, given: BackupLocation, env: Environment): Bucket {
  const invalid = new ClusterOptionError(
    "The backup's URL (COTERIE_BACKUP_URL) must be s3://BUCKET/PREFIX or the path of a folder. A prefix may have letters, digits and the characters . _ = / -. The address of a server belongs in endpoint (AWS_ENDPOINT_URL).",
  );
  if (typeof url !== "string" || url === "" || unexpandedVariable(url) !== undefined) throw invalid;
  if (url.startsWith("file:///")) return new FolderBucket(resolve(fileURLToPath(url)));
  if (!/^[a-z][a-z\d]+:/i.test(url)) return new FolderBucket(resolve(withHome(url)));
  const [, bucket, path] = /^s3:\/\/([\w.-]+)((?:\/[\w=-][\w.=-]*)*)\/?$/.exec(url) ?? [];
  if (bucket === undefined) throw invalid;
  const {
    endpoint = variable(env, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
    region = variable(env, "AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1",
    accessKeyId = variable(env, "AWS_ACCESS_KEY_ID"),
    secretAccessKey = variable(env, "AWS_SECRET_ACCESS_KEY"),
    // The session belongs to the key in the environment.
    sessionToken = given.accessKeyId === undefined ? variable(env, "AWS_SESSION_TOKEN") : undefined,
  } = given;
  if (!accessKeyId || !secretAccessKey)
    throw new ClusterOptionError(
      `${url} needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or accessKeyId and secretAccessKey. Roles and profiles are not supported.`,
    );
  if (endpoint !== undefined && !(/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint)))
    throw new ClusterOptionError(
      "The backup's endpoint (AWS_ENDPOINT_URL) must be like https://HOST or http://HOST:PORT.",
    );
  if (!/^[\w-]+$/.test(region))
    throw new ClusterOptionError(
      `The backup's region (AWS_REGION) must be a name such as eu-west-1, not ${region}.`,
    );
  const prefix = `${path}/`.slice(1);
  return new S3Bucket({ bucket, prefix, endpoint, region, accessKeyId, secretAccessKey, sessionToken });
}
