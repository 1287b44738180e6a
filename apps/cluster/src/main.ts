#!/usr/bin/env -S node --conditions=@coterie/source
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createProgram, runProgram } from "@coterie/server/internal";
import type { Command } from "commander";
import { demoNodes } from "./command-line/demo-nodes.ts";
import { etcdCommand, nodeCommands } from "./command-line/nodes.ts";
import { defaultToDemo, storeCommands } from "./command-line/store.ts";
import { faultCommands, labOptions, startCommand } from "./lab/command-line.ts";
import { manifestAbove } from "./manifest.ts";
import { mainFile } from "./paths.ts";

const { version } = JSON.parse(readFileSync(manifestAbove(import.meta.dirname), "utf8")) as {
  version: string;
};

/** The commands of the server, and those of the demo. */
export const program: Command = createProgram({
  name: "coterie",
  version,
  others: demoNodes,
  addCommands(program) {
    etcdCommand(program.commandsGroup("Servers:"));
    program.commandsGroup("The demo, a key-value store in which you can cause failures:");
    startCommand(program);
    nodeCommands(program, labOptions);
    storeCommands(program);
    faultCommands(program);
    defaultToDemo(program);
    program.addHelpText(
      "after",
      "\ncoterie start runs the demo. Without an address, the commands that have --nodes go to its ports.",
    );
  },
});

export const main = (args: readonly string[] = process.argv.slice(2)): Promise<void> =>
  runProgram(program, args);

const [, started = ""] = process.argv;
if (existsSync(started) && realpathSync(started) === mainFile) await main();
