// Almost any text is a valid path. So a mistake in the backup's URL gives a backup that works, but is lost with its node.
import { existsSync } from "node:fs";
import { realpath, stat, statfs } from "node:fs/promises";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { parseSwitch, warnOfSetting } from "@coterie/options";
import { ClusterOptionError } from "../../errors.ts";
import { buildOutputAround } from "../../settings/paths.ts";
import { folders } from "../format/layout.ts";

const setting = "backup.url (COTERIE_BACKUP_URL)";
const advice = "s3://BUCKET/PREFIX, or the full path of a folder on another disk";

/** By the numbers that statfs(2) reports on Linux. */
const temporaryFileSystems: ReadonlyMap<number, string> = new Map([
  [0x01021994, "in memory"],
  [0x794c7630, "inside the container"],
]);

/** Throws `ClusterOptionError` for a relative path, which may be a bucket without `s3://`. Only warns if a backup is there already. */
export function checkRelativeFolder(path: string): void {
  if (isAbsolute(path)) return;
  if (![folders.bases, folders.log, folders.branches].some((name) => existsSync(join(path, name)))) {
    // An address may contain a password, so the message does not quote it.
    const mistake = mistakeIn(path) ?? "A relative path depends on the working directory.";
    throw new ClusterOptionError(`${setting} must be ${advice}. ${mistake}`);
  }
  warnOfSetting(
    `${setting} has no s3://, so the backup goes to the local folder ${resolve(path)}, and may be lost with this node. Set it to ${advice}.`,
  );
}

function mistakeIn(path: string): string | undefined {
  if (parseSwitch(path) !== undefined || /^(?:none|null|nil|undefined|(?:dis|en)abled?|-)$/i.test(path))
    return "To make no backup, leave the variable empty, or set backup to false.";
  if (/^s3\W?\/\/|:\/\/|^["'“”‘’<]/i.test(path)) return "Check its first characters.";
  if (/^[^/]*:|^\\\\|^\d+(?:\.\d+){3}(?:\/|$)|^[^/]+\.amazonaws\.com/.test(path))
    return "Mount a network folder first. The address of an S3 server belongs in endpoint (AWS_ENDPOINT_URL).";
  return undefined;
}

/** Warns if the backup's folder would be lost with the node. Never rejects, because the uploader reports a folder that fails. */
export async function warnOfLocalFolder(folder: string, dataFolder: string): Promise<void> {
  const place = await unsafePlaceOf(folder, resolve(dataFolder)).catch(() => undefined);
  if (place !== undefined)
    warnOfSetting(
      `The backup's folder ${folder} is ${place}, so it may be lost with this node. Set ${setting} to ${advice}.`,
    );
}

async function unsafePlaceOf(folder: string, dataFolder: string): Promise<string | undefined> {
  const [backup, data] = [await nearestExisting(folder), await nearestExisting(dataFolder)];
  if ((await stat(backup)).dev === (await stat(data)).dev) return "on the same disk as the data folder";
  const output = buildOutputAround(backup);
  return output === undefined ? temporaryFileSystems.get((await statfs(backup)).type) : `inside ${output}`;
}

export function nearestExisting(path: string): Promise<string> {
  return realpath(path).catch(() => (dirname(path) === path ? path : nearestExisting(dirname(path))));
}
