import { nearest } from "@coterie/options";
import { ZooKeeperOptionError } from "../errors.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/** Variables of `openCluster` and of other images, each with the setting that replaces it. */
const replacements: Readonly<Record<string, string>> = {
  COTERIE_DATA: "--data",
  COTERIE_SECRET: "--secret-file",
  COTERIE_PREVIOUS_SECRET: "the file FILE.previous next to --secret-file FILE",
  COTERIE_SEEDS: "--servers",
  ZOO_SERVER_ID: "ZOO_MY_ID",
  ZOOKEEPER_SERVER_ID: "ZOO_MY_ID",
  ZOOKEEPER_SERVERS: "ZOO_SERVERS",
  ZOOKEEPER_CLIENT_PORT: "--port",
  ZOOKEEPER_DATA_DIR: "--data",
};

/** Throws for a variable of `openCluster` without its setting. With the setting, the variable may be meant for another program. */
export function refuseClusterVariables(
  variables: Variables,
  isReplaced: Readonly<Record<string, boolean>>,
): void {
  for (const [name, isSet] of Object.entries(isReplaced))
    if (variables[name] && !isSet)
      throw new ZooKeeperOptionError(
        `This server does not read ${name}. Use ${replacements[name]}, or unset the variable.`,
      );
}

/** Variables that need no warning: those of the image that only tune ZooKeeper, and those that Kubernetes sets. */
const harmless =
  /^ZOO_(CONF_DIR|DATA_LOG_DIR|LOG\w*|INIT_LIMIT|SYNC_LIMIT|AUTOPURGE_\w+|STANDALONE_ENABLED)$|_SERVICE_(HOST|PORT)|_PORT_\d+_/;

/** Returns a warning for each variable that was probably meant for the server, but that is not in `known`. */
export function ignoredVariables(variables: Variables, known: readonly string[]): string[] {
  return Object.entries(variables).flatMap(([name, value]) => {
    if (!value || value.startsWith("tcp://") || known.includes(name) || harmless.test(name)) return [];
    const ignored = `The variable ${JSON.stringify(name)} is ignored.`;
    if (Object.hasOwn(replacements, name)) return [`${ignored} Use ${replacements[name]} instead.`];
    // `\s` includes a byte order mark, which some programs take for a part of the file's first name.
    const [, rest] = /^\s*(?:export\s+)?ZOO_(.*?)\s*$/i.exec(name) ?? [];
    if (rest === undefined) return [];
    const meant = nearest(
      rest,
      known.map((one) => one.slice("ZOO_".length)),
    );
    return [`${ignored} ${meant === undefined ? "Use the keys of zoo.cfg." : `Did you mean ZOO_${meant}?`}`];
  });
}
