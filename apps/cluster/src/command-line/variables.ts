import { plainValue, warnOfSetting, warnOfUnknownVariables } from "@coterie/host";
import type { Command } from "commander";

type Variables = Record<string, string | undefined>;

/** A running installation may depend on the quotes in these values. */
const literal = ["COTERIE_DIRECTORY", "COTERIE_API_TOKEN"];

/** `openCluster` has other names for these settings. */
const ofOpenCluster = {
  COTERIE_DATA: "COTERIE_DIRECTORY",
  COTERIE_FOUNDERS: "COTERIE_PEERS",
  COTERIE_SECRET: "COTERIE_KEYS",
  COTERIE_PEER_CERT: "COTERIE_KEYS",
  COTERIE_RESTORE: "coterie restore",
};

const variablesOf = ({ options }: Command): string[] => options.flatMap(({ envVar }) => envVar ?? []);

/** Removes quotes and comments from the command's variables, because `docker run --env-file` keeps them. */
export function tidyVariables(command: Command, variables: Variables): void {
  for (const name of variablesOf(command)) {
    const value = variables[name];
    if (value !== undefined && !literal.includes(name)) variables[name] = plainValue(value);
  }
}

/** Warns about the variables that look like settings of `coterie node`, but that it does not read. */
export function warnOfVariables(command: Command, variables: Variables): void {
  const known = variablesOf(command).map((name) => name.slice("COTERIE_".length));
  warnOfUnknownVariables("coterie node", variables, known);
  for (const [name, meant] of Object.entries(ofOpenCluster))
    if (variables[name])
      warnOfSetting(`coterie node ignores the environment variable ${name}. Use ${meant}.`);
}
