import { OptionError, type OptionErrorClass } from "./errors.ts";
import { editDistance, nearest, warnOfSetting } from "./unknown.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** The variables of all Coterie packages and tools, without the prefix. Several programs may share one environment. */
const ofAnyPackage: ReadonlySet<string> = new Set(
  [
    "ID DATA CLUSTER LISTEN ADVERTISE SEEDS FOUNDERS SECRET RESTORE", // openCluster
    "PREVIOUS_SECRET PEER_CERT PEER_KEY PEER_CA PEER_NAME",
    "DIRECTORY HTTP PEERS JOIN KEYS CONSENSUS GROUPS BEGIN_WITH_MAJORITY", // coterie node
    "URL VOTERS TLS_CERT TLS_KEY LOG_FORMAT", // clients and coterie serve
    "NODES API_TOKEN TOKEN FENCING_TOKEN", // the command line's clients
    "SOCKETS CURVE ACCEPT_REPLAY RISK_UNLOCKED_FOLDER MPI_RANK MPI_SIZE MPI_PATH",
    "REPOSITORY TEST_RUN PLANT", // this repository's tools
  ].flatMap((names) => names.split(" ")),
);

/**
 * Throws for an environment variable that is a misspelling of one that `reader` reads, unless that one is set too. Any other
 * unknown name that looks like one of Coterie's may belong to another program, so it only causes a warning. `known` has the
 * names without `COTERIE_`. A message never contains a value, which could be a secret.
 */
export function refuseMisspelledVariables(
  reader: string,
  env: Environment,
  known: readonly string[],
  ErrorClass: OptionErrorClass = OptionError,
): void {
  const names = [...known, "SOCKETS", "CURVE", "ACCEPT_REPLAY", "RISK_UNLOCKED_FOLDER"];
  for (const [name, value] of Object.entries(env)) {
    const given = value ? unknownPartOf(name, value, known) : undefined;
    if (given === undefined) continue;
    const meant = names.find((one) => one === given) ?? nearest(given, names);
    const actual = meant && env[`COTERIE_${meant}`];
    // Nothing is lost if the right variable has the same value. On Windows, names are not case-sensitive.
    if (actual === value) continue;
    const visible = /^[\w.-]+$/.test(name) ? name : JSON.stringify(name).replace("\uFEFF", "\\uFEFF");
    if (meant && !actual && /coterie/i.test(name) && isMisspelling(given, meant))
      throw new ErrorClass(
        `${reader} has no environment variable ${visible}. Did you mean COTERIE_${meant}? Rename the variable, or remove it.`,
      );
    const advice = meant
      ? `Did you mean COTERIE_${meant}?`
      : `Its variables are ${known.map((one) => `COTERIE_${one}`).join(", ")}.`;
    warnOfSetting(`${reader} ignores the environment variable ${visible}. ${advice}`);
  }
}

/** The name without its prefix, if it looks like one of Coterie's, and no package reads it. */
function unknownPartOf(name: string, value: string, known: readonly string[]): string | undefined {
  const exact = /^COTERIE_(\w+)$/.exec(name)?.[1];
  if (exact !== undefined && (known.includes(exact) || ofAnyPackage.has(exact) || isInjected(name, value)))
    return undefined;
  // `trim` also removes a byte order mark, which some programs take for a part of the file's first name.
  const tidy = name
    .trim()
    .toUpperCase()
    .replace(/^(?:EXPORT|SET)\s+/, "");
  return /^COTERIE[_.-]/.test(tidy)
    ? tidy.replace(/^COTERIE[_.-]+/, "")
    : known.find((one) => tidy.endsWith(one) && isNearPrefix(tidy.slice(0, -one.length)));
}

/** Allows swapped letters, and one wrong letter in four. So `SEED` is `SEEDS`, but `IP` is not `ID`, nor `SECRET_ARN` `SECRET`. */
function isMisspelling(given: string, meant: string): boolean {
  const sorted = (name: string): string => [...name].sort().join("");
  return sorted(given) === sorted(meant) || editDistance(given, meant) <= Math.min(2, meant.length / 4);
}

function isNearPrefix(prefix: string): boolean {
  return editDistance(prefix.replace(/[_.-]+$/, ""), "COTERIE") <= 2;
}

/** Kubernetes and Docker's links set these variables for a service whose name begins with `coterie`. */
function isInjected(name: string, value: string): boolean {
  if (name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//.test(value)) return true;
  if (name.endsWith("_NAME") && value.startsWith("/")) return true;
  return /_SERVICE_(?:HOST$|PORT)|_PORT_\d+_(?:TCP|UDP|SCTP)|_ENV_/.test(name);
}
