import { type Command, Option } from "commander";
import { gatewaysOf, gatewayToken } from "../client/gateway.ts";
import { SettingsError } from "../errors.ts";
import { token, urls } from "./arguments.ts";

export const jsonOption = ["--json", "print JSON"] as const;

const urlOption = (): Option =>
  new Option("--url <urls>", "the HTTP addresses of nodes, separated by commas; COTERIE_TOKEN has the token")
    .default("http://127.0.0.1:7200")
    .env("COTERIE_URL");

/** Adds a command that only a gateway serves. The token has no flag, because other users can see a command's arguments. */
export function gatewayCommand(parent: Command, usage: string, description: string): Command {
  return parent
    .command(usage)
    .description(description)
    .addOption(urlOption())
    .option(...jsonOption);
}

/** Sets the options `nodes` and `token` from `url`. A flag counts before a variable, and among equals, `nodes` counts first. */
function chooseAddress(command: Command): void {
  const rankOf = (name: string): number =>
    ["default", "env", "cli"].indexOf(command.getOptionValueSource(name) ?? "");
  const isFlag = (name: string): boolean => command.getOptionValueSource(name) === "cli";
  if (isFlag("nodes") && isFlag("url")) throw new SettingsError("Give either --url or --nodes.");
  if (rankOf("nodes") >= rankOf("url")) return;
  command.setOptionValue("nodes", gatewaysOf(command.getOptionValue("url")));
  if (!isFlag("token")) command.setOptionValue("token", gatewayToken() ?? command.getOptionValue("token"));
}

/** Adds a command that a console serves too, such as `get <key>`. Its action gets the options `nodes` and `token`. */
export function clusterCommand(program: Command, usage: string, description: string): Command {
  return program
    .command(usage)
    .description(description)
    .addOption(urlOption())
    .addOption(
      new Option("--nodes <urls>", "instead of --url: the addresses of consoles, or of the demo's nodes")
        .argParser(urls)
        .env("COTERIE_NODES"),
    )
    .addOption(
      new Option("--token <text>", "for --nodes: sent as Authorization: Bearer TEXT")
        .argParser(token)
        .env("COTERIE_API_TOKEN"),
    )
    .hook("preAction", chooseAddress);
}
