import { existsSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { plainValue, unexpandedVariable, unquote, warnOfSetting } from "@coterie/options";
import { ClusterOptionError } from "../errors.ts";

const setting = "directory (COTERIE_DATA)";
const defaultFolder = "data/coterie";
const advice = "the full path of a folder that survives deployments";

/** Folders that a tool deletes when it builds or installs an application. */
const generated = new Set([
  ".next",
  ".nuxt",
  ".output",
  ".svelte-kit",
  ".open-next",
  ".astro",
  "node_modules",
]);
/** These names also have other uses, so they count only next to a package.json. */
const oftenGenerated = new Set(["dist", "build", "out", ".build", ".vercel", ".netlify", ".serverless"]);

export const withHome = (path: string): string => path.replace(/^~(?=$|[/\\])/, () => homedir());

/** The data folder that the option or the variable means. A node that already has data under the literal text keeps it. */
export function dataFolderOf(option: string | undefined, variable: string | undefined): string {
  const given = option ?? variable ?? defaultFolder;
  if (typeof given !== "string" || given === "")
    throw new ClusterOptionError(`directory must be the path of a folder, not ${JSON.stringify(given)}.`);
  const meant = withHome(option === undefined ? plainValue(given) : unquote(given)) || defaultFolder;
  if (meant === given) return given;
  if (existsSync(join(given, "host"))) {
    warnOfSetting(
      `${setting} is ${given}, and this node's data is in ${resolve(given)}. The node keeps using that folder. To use ${resolve(meant)} instead, stop the node and move the folder there before you change the setting.`,
    );
    return given;
  }
  warnOfSetting(`${setting} is ${given}, which this node reads as ${meant}.`);
  return meant;
}

/** The backup file that `COTERIE_RESTORE` means. */
export function backupPathOf(variable: string | undefined): string | undefined {
  if (variable === undefined || existsSync(variable)) return variable;
  return withHome(plainValue(variable)) || undefined;
}

/**
 * Returns the folder's full path. Throws `ClusterOptionError` for a new folder in a place where its data may be lost. A node that
 * already has data there only warns.
 */
export function checkDataFolder(directory: string, isFirstStart: boolean): string {
  const path = resolve(directory);
  const report = (problem: string): void => {
    const text = `The data folder ${path} ${problem}.`;
    if (isFirstStart) throw new ClusterOptionError(`${text} Set ${setting} to ${advice}.`);
    warnOfSetting(`${text} Stop the node, move the folder, and set ${setting} to ${advice}.`);
  };
  const variable = unexpandedVariable(directory);
  if (variable !== undefined) report(`contains ${variable}, which was not replaced with its value`);
  else if (/^["'“”‘’]/.test(directory) && unquote(directory) === directory) report("has a stray quote");
  const output = buildOutputAround(realPathOf(path));
  if (output !== undefined) report(`is inside ${output}, which the next build or installation may delete`);
  return path;
}

/** Follows symbolic links as far as the path exists, because a link may lead out of a build's output. */
function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return dirname(path) === path ? path : join(realPathOf(dirname(path)), basename(path));
}

/** The folder around this path that a build or an installation may delete. */
export function buildOutputAround(path: string): string | undefined {
  const [parent, name] = [dirname(path), basename(path)];
  if (parent === path) return undefined;
  const isOutput =
    generated.has(name) || (oftenGenerated.has(name) && existsSync(join(parent, "package.json")));
  return isOutput ? path : buildOutputAround(parent);
}
