import { Argument, Command, Help } from "commander";
import { backupCommands } from "./command-line/backups.ts";
import { clusterCommands } from "./command-line/cluster.ts";
import { checkEncoding, guardRepeatedFlags } from "./command-line/exact-arguments.ts";
import { gatewayCommands } from "./command-line/gateway.ts";
import { healthCommands } from "./command-line/health.ts";
import { keyCommands } from "./command-line/keys.ts";
import { serveCommand } from "./command-line/serve.ts";
import { tidyVariables } from "./command-line/variables.ts";
import type { OtherNodes } from "./commands/backups/other-nodes.ts";
import type { Shell } from "./commands/completion.ts";
import { explainError } from "./explain-error.ts";
import { note, onOutputFailure, say, setCommandName } from "./terminal.ts";

export interface ProgramOptions {
  /** The command's name in its help and messages. */
  readonly name: string;
  readonly version: string;
  readonly others?: OtherNodes;
  addCommands(program: Command): void;
}

const help = (name: string): string => `
The commands for a running cluster read its address from COTERIE_URL, such as http://127.0.0.1:7200,
and a token from COTERIE_TOKEN or COTERIE_TOKEN_FILE.

  ${name} serve --help          start one node or three, or restore a backup
  ${name} tokens create --help  create the first token
  ${name} jobs add --help       add a job
  ${name} backup --help         take a backup
  ${name} recover --help        go on after most nodes are lost

Exits with 0 on success, 1 on failure, 130 after Ctrl-C; lock exits as its program does.`;

/** Every command with its options. */
export function createProgram({ name, version, others, addCommands }: ProgramOptions): Command {
  setCommandName(name);
  const program = new Command(name)
    .description("Run and operate a replicated cluster for jobs, workflows, queues, locks and keys.")
    .version(version)
    .configureHelp({
      subcommandTerm: (command) => new Help().subcommandTerm(command).replace(" [options]", ""),
    })
    .showHelpAfterError("Add --help to list the options.")
    .addHelpText("after", help(name))
    .hook("preSubcommand", (_, command) => tidyVariables(command, process.env));
  serveCommand(program.commandsGroup("Servers:"));
  clusterCommands(program.commandsGroup("Health and members:"));
  healthCommands(program);
  gatewayCommands(program.commandsGroup("Work and access:"));
  backupCommands(program.commandsGroup("Backup and recovery:"), others);
  keyCommands(program.commandsGroup("Keys and locks:"));
  addCommands(program);
  program
    .commandsGroup("Help:")
    .helpCommand(true)
    .command("completion")
    .description(`complete commands and options in a shell: eval "$(${name} completion bash)"`)
    .addArgument(new Argument("<shell>").choices(["bash", "zsh", "fish"]))
    .action(async (shell: Shell) =>
      say((await import("./commands/completion.ts")).completion(shell, program)),
    );
  guardRepeatedFlags(program);
  return program;
}

/** Runs the command line, and sets the process's exit code. */
export async function runProgram(program: Command, args: readonly string[]): Promise<void> {
  onOutputFailure("end");
  try {
    checkEncoding(args);
    await program.parseAsync(args, { from: "user" });
  } catch (error) {
    // Prints the error on one line, because a supervisor only reports the last line that its node has printed.
    note(explainError(error as Error).replaceAll(/\s*\n\s*/g, " "));
    process.exitCode = 1;
  }
}
