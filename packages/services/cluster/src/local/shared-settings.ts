import { resolve } from "node:path";
import { splitList, warnOfSetting } from "@coterie/options";
import { FolderInUseError } from "@coterie/storage";
import { backupUrl } from "../backup/settings.ts";
import type { ClusterOptions } from "../cluster-options.ts";
import { givenSettings } from "../settings/settings.ts";

const inherited = [
  "voters",
  "steadyMs",
  "replaceAfterMs",
  "quotaBytes",
  "coordination",
  "store",
  "queues",
] as const;
const compared = ["id", "cluster", "listen", "advertise", "seeds"] as const;

/** What a node tells the other processes of its folder about its settings. */
export interface SharedSettings {
  readonly pid: number;
  /** Also true for a node with certificates. */
  readonly hasSecret: boolean;
  readonly hasTokens: boolean;
  readonly backupUrl?: string | undefined;
  /** A process that takes over uses these where it has none of its own. */
  readonly options: Pick<
    ClusterOptions,
    (typeof compared)[number] | (typeof inherited)[number] | "zone" | "preferredZone"
  >;
}

export const hasTokens = ({ gateway }: ClusterOptions): boolean =>
  [gateway?.tokens ?? process.env.COTERIE_TOKENS ?? []]
    .flat()
    .some((one) => typeof one !== "string" || splitList(one).length > 0);

/** The settings of a node that has started with these options, id and cluster name. */
export function sharedSettings(options: ClusterOptions, id: string, cluster: string): SharedSettings {
  const { listen, advertise, seeds, zone, preferredZone, secret, certificates } = givenSettings(options);
  const others = Object.fromEntries(inherited.map((name) => [name, options[name]]));
  // Another process may have another working directory.
  if (typeof options.store?.folder === "string")
    others.store = { ...options.store, folder: resolve(options.store.folder) };
  const all = {
    ...others,
    id,
    cluster,
    listen,
    advertise,
    seeds,
    zone,
    preferredZone,
  } as SharedSettings["options"];
  return {
    pid: process.pid,
    hasSecret: Boolean(secret || certificates),
    hasTokens: hasTokens(options),
    backupUrl: backupUrl(options.backup),
    options: all,
  };
}

/** Throws `FolderInUseError` if the options describe another node than the one that runs on the folder. */
export function demandSameNode(directory: string, options: ClusterOptions, running: SharedSettings): void {
  const given = givenSettings(options);
  const refuse = (difference: string): never => {
    const message = `${resolve(directory)} is in use by node ${running.options.id} in process ${running.pid}, ${difference}. Give a second node its own folder. To change the settings of this node, first stop all processes that use the folder.`;
    throw Object.assign(new FolderInUseError(directory), { message });
  };
  const textOf = (value: string | readonly string[] | undefined): string =>
    [value ?? []].flat().sort().join(",");
  for (const name of compared) {
    const [own, other] = [textOf(given[name]), textOf(running.options[name])];
    // The name of a cluster may have been stored with quotes.
    if (own === "" || own.replaceAll(/["']/g, "") === other.replaceAll(/["']/g, "")) continue;
    const difference = `whose option ${name} is ${other || "not set"}, not ${own}`;
    if (name !== "seeds" || other === "") refuse(difference);
    warnOfSetting(
      `This process shares node ${running.options.id}, ${difference}. Its seeds count once it runs the node.`,
    );
  }
  if ((given.secret || given.certificates) && !running.hasSecret) refuse("which has no secret");
  const url = backupUrl(options.backup);
  if (url !== undefined && url !== running.backupUrl)
    refuse(`which makes no backup at ${url} (COTERIE_BACKUP_URL)`);
}

/** The setting without which this process must not continue the node, if it lacks one. */
export function missingForTakeover(options: ClusterOptions, former: SharedSettings): string | undefined {
  const given = givenSettings(options);
  if (former.hasSecret && !given.secret && !given.certificates) return "the secret";
  return former.backupUrl !== undefined && former.backupUrl !== backupUrl(options.backup)
    ? `the option backup (COTERIE_BACKUP_URL) with ${former.backupUrl}`
    : undefined;
}

/** The options with which this process continues the node. */
export function optionsForTakeover(options: ClusterOptions, former: SharedSettings): ClusterOptions {
  const given = givenSettings(options);
  const own: Readonly<Record<string, unknown>> = { ...options, ...given };
  const missing = Object.entries(former.options).filter(([name]) => own[name] === undefined);
  const all: ClusterOptions = { ...options, ...Object.fromEntries(missing) };
  const folder = all.store?.folder ?? former.options.store?.folder;
  return folder === undefined ? all : { ...all, store: { ...all.store, folder } };
}
