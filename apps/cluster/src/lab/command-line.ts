import { interrupted, say, whole } from "@coterie/server/internal";
import { type Command, Option } from "commander";
import type { ExtensionOptions } from "../command-line/nodes.ts";
import {
  consensusOption,
  encodingOption,
  groupsOption,
  locksOption,
  socketsOption,
} from "../command-line/options.ts";
import { chooseSockets } from "../sockets.ts";

const documentsOption = ["--no-documents", "do not keep shared texts"] as const;
const noPageOption = ["--no-page", "do not serve the page for browsers"] as const;

/** Adds `coterie start`, which runs a cluster on this machine. */
export function startCommand(program: Command): void {
  program
    .command("start")
    .description("run a cluster on this machine until Ctrl-C")
    .option("--nodes <count>", "how many nodes", whole(1, 9), 5)
    .option("--cluster <name>", "the cluster's name", "demo")
    .option("--directory <path>", "where the nodes keep their data", "data")
    .option("--port <port>", "the first port; 0 takes free ones", whole(0, 65_000), 7101)
    .option("--page <host:port>", "where to serve the page; default: on loopback, one below the first port")
    .option("--secure", "encrypt and authenticate the links between nodes; makes keys when there are none")
    .addOption(socketsOption("the sockets for the links between nodes; mixed alternates both kinds", "mixed"))
    .addOption(consensusOption())
    .addOption(groupsOption())
    .option(...locksOption)
    .option(...documentsOption)
    .option(...noPageOption)
    .option("--no-gossip", "give each node the others' addresses, rather than let it discover them")
    .option("--once", "run a demonstration with failures on a temporary cluster, and exit")
    .addOption(
      new Option(
        "--scenario <name>",
        "for --once: load a file, kill the leader half-way and read everything back; or move money while nodes are killed",
      )
        .choices(["file", "bank"])
        .default("file"),
    )
    .option("--input <file>", "the file for --once; for the bank, CSV with the columns from, to, amount")
    .option("--timeline <file>", "where the bank draws a transaction that lost a node, as SVG")
    .option(...encodingOption)
    .option("--concurrency <count>", "concurrent requests, for --once", whole(1, 1024), 64)
    .action(async (flags) => {
      const options = { ...flags, sockets: await chooseSockets(flags.sockets, say) };
      if (!options.once) {
        const { start } = await import("./commands/start.ts");
        return start({ ...options, say, signal: interrupted() });
      }
      if (options.scenario === "bank") {
        const { bank } = await import("./commands/bank.ts");
        process.exitCode = await bank({ ...options, say, signal: interrupted() });
        return;
      }
      if (options.input === undefined) program.error("error: --once needs --input FILE", { exitCode: 2 });
      const { once } = await import("./commands/once.ts");
      process.exitCode = await once({ ...options, say, signal: interrupted() });
    });
}

/** Adds the commands that inject faults into a cluster of `coterie start`, and remove these faults. */
export function faultCommands(program: Command): void {
  const commands: readonly (readonly [usage: string, description: string])[] = [
    ["kill <node>", "kill a node of start; it stays down until restart"],
    ["pause <node>", "freeze a node of start"],
    ["resume <node>", "let a frozen node continue"],
    ["restart <node>", "stop a node of start cleanly, if it runs, and start it"],
    [
      "slow <node> <other> <ms>",
      "delay all messages between two nodes of start by so many milliseconds; 0 removes the delay",
    ],
    ["cut <node> [other]", "drop all messages between a node of start and the others, or one other"],
    ["heal [node] [other]", "let links work again; without names, all of them"],
  ];
  for (const [usage, description] of commands)
    program
      .command(usage)
      .description(description)
      .option("--page <url>", "the address that start has printed", "http://127.0.0.1:7100")
      .action(async (...given) => {
        const command = given.at(-1) as Command;
        const { page } = command.opts<{ page: string }>();
        await (await import("./commands/faults.ts")).requestFault(page, [command.name(), ...command.args]);
      });
}

/** The options of `coterie node` that select the laboratory's parts. */
export const labOptions: ExtensionOptions = {
  addTo(nodeCommand) {
    nodeCommand
      .option(...documentsOption)
      .option(...noPageOption)
      .addOption(new Option("--bank", "keep the bank of start --once --scenario bank").hideHelp());
  },
  async load({ documents = true, page = true, bank = false }) {
    const { labExtension } = await import("./node/extension.ts");
    const { supervised } = await import("./node/lab-settings.ts");
    return labExtension(
      { documents: documents === true, page: page === true, bank: bank === true },
      supervised(),
    );
  },
};
