import { warnOfSetting } from "@coterie/options";
import { refuseMisspelledVariables } from "@coterie/options/internal";
import { SettingsError } from "@coterie/server/internal";
import type { Command } from "commander";

/** `openCluster` has other names for these settings. */
const ofOpenCluster = {
  COTERIE_FOUNDERS: "peers",
  COTERIE_SECRET: "keys",
  COTERIE_PEER_CERT: "keys",
};

const variablesOf = ({ options }: Command): string[] => options.flatMap(({ envVar }) => envVar ?? []);

/** Throws `SettingsError` for a variable that looks like a setting of `coterie node`, but that it does not read. */
export function checkVariables(command: Command, variables: NodeJS.ProcessEnv): void {
  const known = variablesOf(command).map((name) => name.slice("COTERIE_".length));
  refuseMisspelledVariables("coterie node", variables, known, SettingsError);
  if (variables.COTERIE_JOIN === "")
    warnOfSetting(
      "COTERIE_JOIN is empty, so this node joins a running cluster. To begin a cluster, remove the variable.",
    );
  if (variables.COTERIE_RESTORE)
    throw new SettingsError("coterie node does not read COTERIE_RESTORE. Unset it, and run coterie restore.");
  // If the setting is there too, the variable may be meant for another program.
  for (const [name, meant] of Object.entries(ofOpenCluster))
    if (variables[name] && command.getOptionValue(meant) === undefined)
      throw new SettingsError(
        `coterie node does not read ${name}. Use COTERIE_${meant.toUpperCase()}, or unset the variable.`,
      );
}
