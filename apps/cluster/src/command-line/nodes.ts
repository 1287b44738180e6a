import { interrupted, say, withVariables } from "@coterie/server/internal";
import type { Command } from "commander";
import type { NodeExtension } from "../node/extension.ts";
import { consensusOption, groupsOption, locksOption, socketsOption } from "./options.ts";

/** Options of `coterie node` for parts that an extension adds. */
export interface ExtensionOptions {
  addTo(nodeCommand: Command): void;
  /** Returns the extension that the options select. */
  load(flags: Readonly<Record<string, unknown>>): Promise<NodeExtension>;
}

/** Adds the commands that run or prepare a node of the demo. */
export function nodeCommands(program: Command, extension: ExtensionOptions): void {
  const nodeCommand = withVariables(program.command("node"));
  nodeCommand
    .description("run one node of the demo's key-value store until it is told to stop")
    .requiredOption("--id <name>", "this node's name")
    .requiredOption("--cluster <name>", "the cluster's name")
    .requiredOption("--directory <path>", "where this node keeps its data")
    .requiredOption("--http <host:port>", "where to serve HTTP")
    .option(
      "--peers <list>",
      "the cluster's initial nodes, this one included: n1=tcp://HOST:PORT,n2=... or, with --seeds, only their names",
    )
    .option(
      "--seeds <list>",
      "where to find the other nodes: tcp://HOST:PORT of one node or more, dns://NAME:PORT, or file:PATH",
    )
    .option("--join [list]", "instead of initial --peers: tcp://HOST:PORT of nodes of the cluster to join")
    .option("--listen <address>", "tcp://HOST:PORT for the other nodes; default: this node's in --peers")
    .option(
      "--advertise <address>",
      "tcp://HOST:PORT where the other nodes reach this one; default: --listen",
    )
    .option("--keys <folder>", "this node's keys, made by keygen: only nodes with trusted keys may connect")
    .option("--insecure", "allow other machines to connect without keys")
    .option("--insecure-http", "serve HTTP to other machines, although it has no login")
    .addOption(socketsOption("the sockets for the links to other nodes, which may use the other kind"))
    .addOption(consensusOption())
    .addOption(groupsOption())
    .option(...locksOption);
  extension.addTo(nodeCommand);
  nodeCommand.action(async (options) => {
    const { node } = await import("../commands/node.ts");
    const { checkVariables } = await import("./variables.ts");
    const check = (): void => checkVariables(nodeCommand, process.env);
    return node(options, interrupted(), await extension.load(options), check);
  });

  program
    .command("keygen")
    .description("make the keys with which nodes authenticate each other")
    .argument("<ids...>", "the nodes' names")
    .option("--keys <folder>", "where to keep them", "keys")
    .action(async (ids, { keys }) => (await import("../commands/keygen.ts")).keygen(ids, keys, say));
}

export function etcdCommand(program: Command): void {
  // This command parses its flags itself, because they are etcd's flags.
  program
    .command("etcd")
    .description(
      "serve etcd's clients on this machine, or copy a running etcd; `coterie etcd --help` lists the flags",
    )
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async (_, { args }: Command) => {
      const { run } = await import("@coterie/etcd/internal/run");
      await run(args);
    });
}
