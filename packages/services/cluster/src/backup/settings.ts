import { existsSync, statSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isDate, systemClock } from "@coterie/node-kit";
import {
  chooseOptions,
  type OptionTable,
  parseDuration,
  parseSwitch,
  parseTime,
  plainValue,
  refuseUnknown,
  unexpandedVariable,
  unquote,
} from "@coterie/options";
import { ClusterOptionError } from "../errors.ts";
import { withHome } from "../settings/paths.ts";
import type { Bucket } from "./buckets/bucket.ts";
import { Credentials, type CredentialsProvider } from "./buckets/credentials.ts";
import { FolderBucket } from "./buckets/folder-bucket.ts";
import { checkRelativeFolder, warnOfLocalFolder } from "./buckets/folder-checks.ts";
import { S3Bucket } from "./buckets/s3-bucket.ts";
import type { ArchiveSettings } from "./format/archive.ts";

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
  /** Returns credentials that may expire, like a provider of the AWS SDK. Takes the place of the three options above. */
  readonly credentials?: CredentialsProvider | undefined;
}

interface BackupLimits {
  /** How far back every point stays restorable. At least an hour. `COTERIE_BACKUP_RETENTION_MS`, such as `30d`. Default: 7 days. */
  readonly retentionMs?: number;
  /** The time between two uploads of changes. `COTERIE_BACKUP_INTERVAL_MS`, such as `10s`. Default: 500. */
  readonly intervalMs?: number;
  /** How much of each service's log a node keeps while the bucket fails. Beyond that, the backup gets a gap. Default: 256 MiB. */
  readonly backlogBytesMax?: number;
}

/** Options of the continuous backup. Use the same on all nodes. */
export interface BackupOptions extends BackupLocation, BackupLimits {}

/** Restores a continuous backup. The key (`COTERIE_RESTORE_KEY`) and the credentials default to those of the option `backup`. */
export interface RestoreOptions extends BackupLocation {
  /** Restores the last point up to this past time. A text needs a time zone. `COTERIE_RESTORE_AT`. Default: the latest point. */
  readonly at?: Date | number | string | undefined;
  /** The branch to restore, as `listBackup` numbers it. `COTERIE_RESTORE_BRANCH`. Default: the current branch. */
  readonly branch?: number | undefined;
  /**
   * Pauses all restored queues, alarms and workflows until you resume them. `COTERIE_RESTORE_PAUSED`. Default: true if the backup
   * is of a cluster with another name.
   */
  readonly paused?: boolean | undefined;
}

export interface BackupSettings extends ArchiveSettings, Required<BackupLimits> {}

export interface RestoreSettings extends ArchiveSettings {
  readonly at?: number | undefined;
  readonly branch?: number | undefined;
  readonly paused?: boolean | undefined;
  /** For a trial restore that does not know the schemas of the documents. */
  readonly skipsDocuments?: boolean | undefined;
  /** For a trial restore, which goes on with an earlier point if it cannot reach the requested one. Gets the reason. */
  readonly onLoss?: (reason: string) => void;
}

export type Environment = Readonly<Record<string, string | undefined>>;

const limitsTable: OptionTable<BackupLimits> = {
  retentionMs: { default: 7 * 86_400_000, min: 3_600_000, max: Number.POSITIVE_INFINITY },
  intervalMs: { default: 500, min: 10, max: 3_600_000 },
  backlogBytesMax: { default: 256 * 2 ** 20, min: 0, max: Number.MAX_SAFE_INTEGER },
};
const locationNames: Readonly<Record<keyof BackupLocation, true>> = {
  ...{ url: true, key: true, endpoint: true, region: true },
  ...{ accessKeyId: true, secretAccessKey: true, sessionToken: true, credentials: true },
};
export const backupNames: Readonly<Record<keyof BackupOptions, unknown>> = {
  ...locationNames,
  ...limitsTable,
};
export const keyLengthMin = 32;
/** The time to restore may come from a machine whose clock is ahead. */
const clockSkewMs = 60_000;

const variable = (env: Environment, ...names: readonly string[]): string | undefined =>
  names.map((name) => plainValue(env[name] ?? "")).find(Boolean);

/** Whether a node with this option makes a continuous backup. */
export const hasBackup = (
  options: BackupOptions | false | undefined,
  env: Environment = process.env,
): boolean => options !== false && (options ?? variable(env, "COTERIE_BACKUP_URL")) !== undefined;

/** Where a node with this option makes its continuous backup, in one spelling. Undefined if it makes none. */
export function backupUrl(options: BackupOptions | false | undefined): string | undefined {
  if (!hasBackup(options)) return undefined;
  const url = urlOf(options || {}, process.env);
  return (folderAt(url) ?? url).replace(/\/+$/, "");
}

/** A node with a key but no URL would seem to make a backup. A restore may use the key alone. Throws `ClusterOptionError`. */
export function refuseKeyWithoutUrl(
  options: BackupOptions | false | undefined,
  restore: string | RestoreOptions | undefined,
  env: Environment = process.env,
): void {
  if (options !== undefined || restore !== undefined || hasBackup(options, env)) return;
  if (variable(env, "COTERIE_BACKUP_KEY"))
    throw new ClusterOptionError(
      "COTERIE_BACKUP_KEY is set, but COTERIE_BACKUP_URL is not. Set the URL. To make no backup, remove the key, or set the option backup to false.",
    );
}

/** Completes the option `backup` with the environment variables. Throws `ClusterOptionError`. */
export function backupSettings(
  options: BackupOptions | false | undefined,
  env: Environment = process.env,
  dataFolder?: string,
): BackupSettings | undefined {
  if (!hasBackup(options, env)) return undefined;
  if (options !== undefined && (typeof options !== "object" || options === null))
    throw new ClusterOptionError("backup must be an object such as { url, key }, or false.");
  const given = options ?? {};
  refuseUnknown("backup", given, backupNames, ClusterOptionError);
  const { retentionMs = retentionIn(env), intervalMs = intervalIn(env), backlogBytesMax } = given;
  const limits = { retentionMs, intervalMs, backlogBytesMax } as BackupLimits;
  const { bucket, key } = archiveSettings(given, env);
  const chosen = chooseOptions("backup", limits, limitsTable, ClusterOptionError);
  const folder = folderAt(urlOf(given, env));
  if (folder !== undefined) checkRelativeFolder(folder);
  // A network folder that hangs must not delay the start.
  if (folder !== undefined && isAbsolute(folder) && dataFolder !== undefined)
    void warnOfLocalFolder(folder, dataFolder);
  return { bucket, key, ...chosen };
}

const numberIn = (text: string): number => Number(text.replaceAll(/(?<=\d)[_,](?=\d{3}(?!\d))/g, ""));

function intervalIn(env: Environment): number | undefined {
  const text = variable(env, "COTERIE_BACKUP_INTERVAL_MS");
  if (text === undefined) return undefined;
  const ms = parseDuration(text) ?? numberIn(text);
  if (!(ms >= limitsTable.intervalMs.min! && ms <= limitsTable.intervalMs.max!))
    throw new ClusterOptionError(
      `backup.intervalMs (COTERIE_BACKUP_INTERVAL_MS) must be from 10 ms to an hour, in milliseconds or with a unit as in 10s, not ${text}.`,
    );
  return ms;
}

function retentionIn(env: Environment): number | undefined {
  const setting = "backup.retentionMs (COTERIE_BACKUP_RETENTION_MS)";
  const text = variable(env, "COTERIE_BACKUP_RETENTION_MS");
  if (text === undefined) return undefined;
  const number = numberIn(text);
  const ms = parseDuration(text) ?? number;
  if (!(ms >= limitsTable.retentionMs.min!))
    throw new ClusterOptionError(
      `${setting} must be at least an hour, in milliseconds or with a unit as in 12h or 30d, not ${text}.`,
    );
  // Whole days in seconds, but no whole hours in milliseconds.
  if (number % 86_400 === 0 && number % 3_600_000 !== 0)
    throw new ClusterOptionError(
      `${setting} is ${text} milliseconds, or ${(ms / 3_600_000).toFixed(1)} hours. If you meant seconds, write ${number / 86_400}d. Otherwise, write ${number}ms.`,
    );
  return ms;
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
  refuseUnknown(
    "restore",
    given,
    { ...locationNames, at: true, branch: true, paused: true },
    ClusterOptionError,
  );
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  const url = given.url ?? variable(env, "COTERIE_RESTORE");
  const paused = (given.paused ?? variable(env, "COTERIE_RESTORE_PAUSED"))?.toString();
  if (paused !== undefined && parseSwitch(paused) === undefined)
    throw new ClusterOptionError(
      `restore.paused (COTERIE_RESTORE_PAUSED) must be true or false, not ${paused}.`,
    );
  const key = variable(env, "COTERIE_RESTORE_KEY");
  if (given.key === undefined && key !== undefined && key.length < keyLengthMin)
    throw new ClusterOptionError(
      `restore.key (COTERIE_RESTORE_KEY) must have at least ${keyLengthMin} characters.`,
    );
  const inherited = {
    ...backup,
    ...(key && { key }),
    ...(given.accessKeyId !== undefined && { credentials: undefined, sessionToken: undefined }),
  };
  return {
    ...archiveSettings({ ...inherited, ...Object.fromEntries(defined), ...(url && { url }) }, env),
    at: timeOf(given.at ?? variable(env, "COTERIE_RESTORE_AT")),
    branch: branchOf(given.branch ?? variable(env, "COTERIE_RESTORE_BRANCH")),
    paused: paused === undefined ? undefined : parseSwitch(paused),
  };
}

/**
 * Refuses the variables that only the restore of a continuous backup uses. `path` is the file to restore, if there is one. Throws
 * `ClusterOptionError`.
 */
export function refuseUnusedVariables(path: string | undefined, env: Environment = process.env): void {
  const name = [
    "COTERIE_RESTORE_AT",
    "COTERIE_RESTORE_PAUSED",
    "COTERIE_RESTORE_KEY",
    "COTERIE_RESTORE_BRANCH",
  ].find((one) => variable(env, one));
  const reason = path === undefined ? "COTERIE_RESTORE is not set" : `${path} is not a continuous backup`;
  if (name !== undefined)
    throw new ClusterOptionError(
      `${name} would be ignored, because ${reason}. Remove it, or set COTERIE_RESTORE to the URL of a continuous backup.`,
    );
}

/** Throws `ClusterOptionError`. */
export function branchOf(branch: number | string | undefined): number | undefined {
  if (branch === undefined) return undefined;
  if (/^0*[1-9]\d{0,5}$/.test(String(branch))) return Number(branch);
  throw new ClusterOptionError(
    `The branch to restore (COTERIE_RESTORE_BRANCH) must be a number that "npx @coterie/server list-backup" shows, not ${branch}.`,
  );
}

/** Milliseconds since 1970. Throws `ClusterOptionError`. */
export function timeOf(at: RestoreOptions["at"]): number | undefined {
  if (at === undefined) return undefined;
  const setting = "The time to restore (COTERIE_RESTORE_AT)";
  const given = typeof at === "string" ? parseTime(unquote(at)) : at;
  const time = typeof given === "number" || isDate(given) ? new Date(given).getTime() : Number.NaN;
  if (Number.isNaN(time))
    throw new ClusterOptionError(
      `${setting} must be a date that exists, with a time and a time zone, as in 2026-01-31T14:05:00Z or 2026-01-31 15:05+01:00, not ${String(at)}.`,
    );
  const now = new Date(systemClock().wall());
  if (time > now.getTime() + clockSkewMs)
    throw new ClusterOptionError(
      `${setting} is in the future: it is ${new Date(time).toISOString()}, and now is ${now.toISOString()}. Check its time zone. To restore the latest point, give no time.`,
    );
  return time;
}

/** Throws `ClusterOptionError`. */
export function archiveSettings(given: BackupLocation, env: Environment = process.env): ArchiveSettings {
  const { key = variable(env, "COTERIE_BACKUP_KEY") } = given;
  const bucket = bucketAt(urlOf(given, env), given, env);
  if (typeof key !== "string" || key.length < keyLengthMin)
    throw new ClusterOptionError(
      `The backup at ${bucket.url} needs a key of at least ${keyLengthMin} characters in backup.key (COTERIE_BACKUP_KEY). For a new backup, create one with "openssl rand -hex 32", and keep a copy outside the cluster.`,
    );
  return { bucket, key };
}

/** A backup that is already in a folder with quotes or white space in its name stays there. */
function urlOf(given: BackupLocation, env: Environment): string {
  const { url = variable(env, "COTERIE_BACKUP_URL") } = given;
  if (typeof url !== "string") return "";
  return url === unquote(url) || existsSync(withHome(url)) ? url : unquote(url);
}

function folderAt(url: string): string | undefined {
  if (url.startsWith("file:///")) return fileURLToPath(url);
  return /^[a-z][a-z\d]+:/i.test(url) ? undefined : withHome(url);
}

function bucketAt(url: string, given: BackupLocation, env: Environment): Bucket {
  const invalid = new ClusterOptionError(
    "The backup's URL (COTERIE_BACKUP_URL) must be s3://BUCKET/PREFIX or the path of a folder. A prefix may have letters, digits and the characters . _ = / -. The address of a server belongs in endpoint (AWS_ENDPOINT_URL).",
  );
  if (url === "" || unexpandedVariable(url) !== undefined) throw invalid;
  const folder = folderAt(url);
  if (folder !== undefined) return new FolderBucket(resolve(folder));
  const [, bucket, path] = /^s3:\/\/([\w.-]+)((?:\/[\w=-][\w.=-]*)*)\/?$/.exec(url) ?? [];
  if (bucket === undefined) throw invalid;
  const {
    endpoint = variable(env, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
    region = variable(env, "AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1",
  } = given;
  const credentials = new Credentials(providerOf(url, given, env));
  if (endpoint !== undefined && !(/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint)))
    throw new ClusterOptionError(
      "The backup's endpoint (AWS_ENDPOINT_URL) must be like https://HOST or http://HOST:PORT.",
    );
  if (!/^[\w-]+$/.test(region))
    throw new ClusterOptionError(
      `The backup's region (AWS_REGION) must be a name such as eu-west-1, not ${region}.`,
    );
  const prefix = `${path}/`.slice(1);
  return new S3Bucket({ bucket, prefix, endpoint, region, credentials });
}

function providerOf(url: string, given: BackupLocation, env: Environment): CredentialsProvider {
  if (typeof given.credentials === "function") return given.credentials;
  if (given.credentials !== undefined)
    throw new ClusterOptionError(
      "The backup's option credentials must be a function. For fixed credentials, set accessKeyId and secretAccessKey.",
    );
  const {
    accessKeyId = variable(env, "AWS_ACCESS_KEY_ID"),
    secretAccessKey = variable(env, "AWS_SECRET_ACCESS_KEY"),
    // The session belongs to the key in the environment.
    sessionToken = given.accessKeyId === undefined ? variable(env, "AWS_SESSION_TOKEN") : undefined,
  } = given;
  if (!accessKeyId || !secretAccessKey)
    throw new ClusterOptionError(
      `${url} needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or accessKeyId and secretAccessKey. For a role or a profile, pass a provider of the AWS SDK as the option credentials.`,
    );
  return () => ({ accessKeyId, secretAccessKey, sessionToken });
}
