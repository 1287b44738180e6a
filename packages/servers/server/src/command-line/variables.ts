import { parseSwitch, plainValue } from "@coterie/options";
import { type Command, Option } from "commander";

type Variables = Record<string, string | undefined>;

/** A running installation may depend on the quotes in these values. */
const literal = ["COTERIE_DIRECTORY", "COTERIE_API_TOKEN"];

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

/** Containers set options by environment variables. Switches have no variable, because even `false` would enable them. */
export function withVariables(command: Command): Command {
  command.createOption = (flags, description) => {
    const option = new Option(flags, description);
    return option.isBoolean()
      ? option
      : option.env(`COTERIE_${option.name().toUpperCase().replaceAll("-", "_")}`);
  };
  return command;
}
