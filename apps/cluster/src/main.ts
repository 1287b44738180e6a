#!/usr/bin/env -S node --conditions=@coterie/source
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { Command } from "commander";
import { clusterCommands } from "./command-line/cluster.ts";
import { checkEncoding, guardRepeatedFlags } from "./command-line/exact-arguments.ts";
import { gatewayCommands } from "./command-line/gateway.ts";
import { keyCommands } from "./command-line/keys.ts";
import { nodeCommands } from "./command-line/nodes.ts";
import { explainError } from "./explain-error.ts";
import { faultCommands, labOptions, startCommand } from "./lab/command-line.ts";
import { manifestAbove } from "./manifest.ts";
import { mainFile } from "./paths.ts";

/** Every command with its options. */
export const program: Command = new Command("coterie").description(
  "A replicated key-value store on a cluster of nodes.",
);
const manifest = readFileSync(manifestAbove(import.meta.dirname), "utf8");
program.version((JSON.parse(manifest) as { version: string }).version);
program.showHelpAfterError("Add --help to list the options.").addHelpText(
  "after",
  `
Exits with 0 on success, 1 on failure, 130 after Ctrl-C; lock exits as its program does.
Begin with coterie start for the demo, or with coterie serve for a node that your application can use.`,
);
program.hook("preSubcommand", async (_, command) => {
  // Most client commands have no variables, and start faster without this module.
  if (
    [command, ...command.commands].some(({ options }) =>
      options.some(({ envVar = "" }) => envVar in process.env),
    )
  )
    (await import("./command-line/variables.ts")).tidyVariables(command, process.env);
});
startCommand(program);
nodeCommands(program, labOptions);
keyCommands(program);
gatewayCommands(program);
faultCommands(program);
clusterCommands(program);
guardRepeatedFlags(program);

/** Exits when the output's reader, such as `head`, has closed the pipe. That is not an error. */
function endWithReader(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
  process.exit();
}

/** Runs the command line, and sets the process's exit code. */
export async function main(args: readonly string[] = process.argv.slice(2)): Promise<void> {
  process.stdout.on("error", endWithReader);
  process.stderr.on("error", endWithReader);
  try {
    checkEncoding(args);
    await program.parseAsync(args, { from: "user" });
  } catch (error) {
    // Prints the error on one line, because a supervisor only reports the last line that its node has printed.
    console.error(`coterie: ${explainError(error as Error).replaceAll(/\s*\n\s*/g, " ")}`);
    process.exitCode = 1;
  }
}

const [, started = ""] = process.argv;
if (existsSync(started) && realpathSync(started) === mainFile) await main();
