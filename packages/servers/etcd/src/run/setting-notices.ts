import { nearest, unquote } from "@coterie/options";
import { whyGuessable } from "@coterie/transport";
import { EtcdOptionError } from "../errors.ts";
import { followed, isKnown } from "./flag-table.ts";
import { type FlagValues, flagOfVariable, type Variables } from "./flag-values.ts";

/** The variables of `openCluster`, each with the flag that replaces it. */
const ofOpenCluster: Readonly<Record<string, string>> = {
  COTERIE_DATA: "--data-dir",
  COTERIE_SECRET: "--secret-file",
  COTERIE_PREVIOUS_SECRET: "the file FILE.previous next to --secret-file FILE",
  COTERIE_SEEDS: "--initial-cluster",
};

/** Kubernetes and Docker's links set these variables for a service whose name begins with `etcd`. */
const injected = /_SERVICE_(HOST$|PORT)|_PORT_\d+_(TCP|UDP)|_ENV_/;

function adviceFor(name: string, value: string): string | undefined {
  if (Object.hasOwn(ofOpenCluster, name)) return `Use ${ofOpenCluster[name]} instead.`;
  // `trim` also removes a byte order mark, which some programs take for a part of the file's first name.
  const tidy = name
    .trim()
    .toUpperCase()
    .replace(/^EXPORT\s+/, "");
  if (!/^ETCD[_-]/.test(tidy) || injected.test(name) || /^tcp:\/\//.test(value)) return undefined;
  if (name.startsWith("ETCD_") && isKnown(flagOfVariable(name))) return undefined;
  const meant = nearest(flagOfVariable(tidy), [...followed]);
  return meant === undefined
    ? "--help lists the flags."
    : `Did you mean ETCD_${meant.toUpperCase().replaceAll("-", "_")}?`;
}

/** Warnings about settings that are ignored, or that are probably not meant as they are read. They contain no values. */
export function settingNotices(flags: FlagValues, variables: Variables): string[] {
  const notices = Object.entries(variables).flatMap(([name, value]) => {
    const advice = value ? adviceFor(name, value) : undefined;
    return advice === undefined ? [] : [`The variable ${JSON.stringify(name)} is ignored. ${advice}`];
  });
  // All founders need the same token, with any quotes.
  const token = flags.text("initial-cluster-token") ?? "";
  if (token !== unquote(token))
    notices.push("--initial-cluster-token has white space or quotes around it. They are part of it.");
  return notices;
}

/** Throws for a variable of `openCluster` without its flag. With the flag, the variable may be meant for another program. */
export function refuseClusterVariables(flags: FlagValues, variables: Variables): void {
  for (const [name, replacements] of Object.entries({
    COTERIE_DATA: ["data-dir", "data"],
    COTERIE_SECRET: ["secret-file", "insecure"],
    COTERIE_SEEDS: ["initial-cluster", "members"],
  }))
    if (variables[name] && !replacements.some((flag) => flags.names.includes(flag)))
      throw new EtcdOptionError(
        `This server does not read ${name}. Use ${ofOpenCluster[name]}, or unset the variable.`,
      );
}

/** Refuses a mistaken root password at a first start. Later it only warns, because the cluster may already have this password. */
export function checkRootPassword(
  password: string,
  isFirstStart: boolean,
  warn: (text: string) => void,
): void {
  const flaw =
    whyGuessable(password) ??
    (password === unquote(password) ? undefined : "has white space or quotes around it");
  if (flaw === undefined) return;
  if (isFirstStart) throw new EtcdOptionError(`--root-password ${flaw}. Give another password.`);
  warn(`--root-password ${flaw}. If root has this password, change it with "etcdctl user passwd root".`);
}
