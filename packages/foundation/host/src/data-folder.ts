import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { OptionError, plainValue, unexpandedVariable } from "@coterie/options";

/** The folder in which a command keeps its data. */
export interface DataFolder {
  readonly path: string;
  /** Whether no node has started on the folder yet. */
  readonly isNew: boolean;
}

/**
 * The folder that a flag, a variable or a file means, without quotes and comments. A node that already has data under the
 * literal text keeps that folder. Throws `OptionError` if a new folder would be in an accidental place.
 */
export function dataFolderOf(given: string, warn: (text: string) => void): DataFolder {
  const isUsed = (path: string): boolean =>
    ["host/identity", "host/identity.mirror"].some((name) => existsSync(join(path, name)));
  const meant = plainValue(given).replace(/^~(?=$|[/\\])/, () => homedir());
  const path = isUsed(given) ? given : meant;
  const isNew = !isUsed(path);
  const setting = `The data folder is set to <${given}>`;
  const variable = unexpandedVariable(path);
  if (isNew && (path === "" || /^["']/.test(path) || variable !== undefined))
    throw new OptionError(`${setting}. Set it to a full path, without quotes or variables.`);
  if (path !== meant)
    warn(`${setting}, and the data is in ${resolve(path)}. Move that folder before you correct the setting.`);
  else if (path !== given) warn(`${setting}, which is read as ${path}.`);
  if (variable !== undefined) warn(`${setting}, and ${variable} was not replaced with its value.`);
  return { path, isNew };
}
