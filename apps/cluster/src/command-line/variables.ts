import { parseSwitch, plainValue, warnOfSetting, warnOfUnknownVariables } from "@coterie/host";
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

/**
 * Removes quotes and comments from the variables of a command and its subcommands, because `docker run --env-file` keeps them.
 * Removes empty variables, because Compose and Helm write them for settings without a value.
 */
export function tidyVariables(command: Command, variables: Variables): void {
  for (const { envVar: name = "", negate, optional } of [command, ...command.commands].flatMap(
    ({ options }) => options,
  )) {
    const given = variables[name];
    if (given === undefined) continue;
    const value = literal.includes(name) ? given : plainValue(given);
    // An empty COTERIE_JOIN means --join without a list.
    const isEmpty = value.trim() === "" && !optional;
    // Commander takes any value of a switch's variable for true.
    if (isEmpty || (negate && parseSwitch(value) === false)) delete variables[name];
    else variables[name] = value;
  }
}

/** Warns about the variables that look like settings of `coterie node`, but that it does not read. */
export function warnOfVariables(command: Command, variables: Variables): void {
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
