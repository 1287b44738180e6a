import { warnOfSetting, warnOfUnknownVariables } from "@coterie/node-kit";
import type { Command } from "commander";

/** `openCluster` has other names for these settings. */
const ofOpenCluster = {
  COTERIE_DATA: "COTERIE_DIRECTORY",
  COTERIE_FOUNDERS: "COTERIE_PEERS",
  COTERIE_SECRET: "COTERIE_KEYS",
  COTERIE_PEER_CERT: "COTERIE_KEYS",
  COTERIE_RESTORE: "coterie restore",
};

const variablesOf = ({ options }: Command): string[] => options.flatMap(({ envVar }) => envVar ?? []);

/** Warns about the variables that look like settings of `coterie node`, but that it does not read. */
export function warnOfVariables(command: Command, variables: NodeJS.ProcessEnv): void {
  const known = variablesOf(command).map((name) => name.slice("COTERIE_".length));
  warnOfUnknownVariables("coterie node", variables, known);
  if (variables.COTERIE_JOIN === "")
    warnOfSetting(
      "COTERIE_JOIN is empty, so this node joins a running cluster. To begin a cluster, remove the variable.",
    );
  for (const [name, meant] of Object.entries(ofOpenCluster))
    if (variables[name])
      warnOfSetting(`coterie node ignores the environment variable ${name}. Use ${meant}.`);
}
