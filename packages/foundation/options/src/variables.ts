import { editDistance, nearest, warnOfSetting } from "./unknown.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** The variables of all Coterie packages and tools, without the prefix. Several programs may share one environment. */
const ofAnyPackage: ReadonlySet<string> = new Set(
  [
    "ID DATA CLUSTER LISTEN ADVERTISE SEEDS FOUNDERS SECRET RESTORE", // openCluster
    "PREVIOUS_SECRET PEER_CERT PEER_KEY PEER_CA PEER_NAME",
    "DIRECTORY HTTP PEERS JOIN KEYS CONSENSUS GROUPS BEGIN_WITH_MAJORITY", // coterie node
    "URL VOTERS TLS_CERT TLS_KEY LOG_FORMAT", // clients and coterie serve
    "NODES API_TOKEN TOKEN", // the command line's clients
    "SOCKETS CURVE MPI_RANK MPI_SIZE MPI_PATH",
    "REPOSITORY TEST_RUN PLANT", // this repository's tools
  ].flatMap((names) => names.split(" ")),
);

/**
 * Warns about every environment variable that looks like one of Coterie's, but that no package reads. `known` has the names
 * that `reader` reads, without `COTERIE_`. A warning never contains a value, which could be a secret.
 */
export function warnOfUnknownVariables(reader: string, env: Environment, known: readonly string[]): void {
  for (const [name, value] of Object.entries(env)) {
    const advice = value ? adviceFor(name, value, env, known) : undefined;
    if (advice === undefined) continue;
    const visible = /^[\w.-]+$/.test(name) ? name : JSON.stringify(name).replace("\uFEFF", "\\uFEFF");
    warnOfSetting(`${reader} ignores the environment variable ${visible}. ${advice}`);
  }
}

function adviceFor(
  name: string,
  value: string,
  env: Environment,
  known: readonly string[],
): string | undefined {
  const exact = /^COTERIE_(\w+)$/.exec(name)?.[1];
  if (exact !== undefined && (known.includes(exact) || ofAnyPackage.has(exact) || isInjected(name, value)))
    return undefined;
  // `trim` also removes a byte order mark, which some programs take for a part of the file's first name.
  const tidy = name
    .trim()
    .toUpperCase()
    .replace(/^(?:EXPORT|SET)\s+/, "");
  const meant = /^COTERIE[_.-]/.test(tidy)
    ? (nearest(tidy.replace(/^COTERIE[_.-]+/, ""), [...known, "SOCKETS", "CURVE"]) ?? "")
    : known.find((one) => tidy.endsWith(one) && isNearPrefix(tidy.slice(0, -one.length)));
  if (meant === undefined) return undefined;
  if (meant === "") return `Its variables are ${known.map((one) => `COTERIE_${one}`).join(", ")}.`;
  // Nothing is lost if the right variable has the same value. On Windows, names are not case-sensitive.
  return env[`COTERIE_${meant}`] === value ? undefined : `Did you mean COTERIE_${meant}?`;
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
