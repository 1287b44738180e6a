import {
  addMemberCommand,
  clientOf,
  clusterCommand,
  interrupted,
  jsonOption,
  say,
  whole,
} from "@coterie/server/internal";
import type { Command } from "commander";
import { encodingOption } from "./options.ts";

/** Without an address, the commands that the demo's nodes serve go to the ports of `coterie start`. */
export function defaultToDemo(program: Command): void {
  const nodes = Array.from({ length: 5 }, (_, i) => `http://127.0.0.1:${7101 + i}`);
  for (const command of program.commands) {
    const optionOf = (variable: string) => command.options.find(({ envVar }) => envVar === variable);
    if (!optionOf("COTERIE_NODES")) continue;
    optionOf("COTERIE_NODES")!.default(nodes);
    optionOf("COTERIE_URL")!.default(undefined);
    command.setOptionValueWithSource("nodes", nodes, "default");
  }
}

/** Adds the commands that grow, fill and measure the demo's store. */
export function storeCommands(program: Command): void {
  addMemberCommand(program);

  clusterCommand(program, "bench", "measure writes and reads through all nodes concurrently")
    .option("--clients <count>", "concurrent clients", whole(1, 1024), 64)
    .option("--seconds <count>", "the duration for writes and for reads", whole(1, 3600), 5)
    .option(...jsonOption)
    .action(async (options) =>
      (await import("../commands/bench.ts")).bench({ ...options, signal: interrupted() }),
    );

  clusterCommand(
    program,
    "restore <file>",
    "restore a backup of the demo into a new cluster of any size",
  ).action(async (file, { nodes, token }) =>
    (await import("../commands/restore.ts")).restore(
      clientOf(nodes, { token, timeoutMs: 60_000 }),
      file,
      say,
    ),
  );

  clusterCommand(program, "load <file>", "write every line of a file")
    .option("--name <text>", "the prefix of the keys, before :1, :2, ...; default: the file's name")
    .option(...encodingOption)
    .option("--concurrency <count>", "concurrent requests", whole(1, 1024), 64)
    .option(...jsonOption)
    .action(async (file, { nodes, token, ...options }) =>
      (await import("../commands/load.ts")).load(
        clientOf(nodes, { token, repeatWrites: true }),
        file,
        options,
      ),
    );
}
