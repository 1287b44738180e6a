import { readFileSync } from "node:fs";
import type { Command } from "commander";
import { SettingsError } from "./errors.ts";
import { createProgram, runProgram } from "./program.ts";

/** Operators look for a command with this name. */
function explainRestore(program: Command): void {
  const advice = `A restore begins a new cluster. Stop all nodes, and start them with empty folders and ${program.name()} serve --restore BACKUP.`;
  program
    .command("restore [backup]", { hidden: true })
    .description(advice)
    .action(() => {
      throw new SettingsError(advice);
    });
}

/** Runs `coterie-server` with these arguments. A failure is printed, and sets the process's exit code. */
export async function run(args: readonly string[]): Promise<void> {
  const manifest = readFileSync(new URL("../package.json", import.meta.url), "utf8");
  const { version } = JSON.parse(manifest) as { version: string };
  await runProgram(createProgram({ name: "coterie-server", version, addCommands: explainRestore }), args);
}
