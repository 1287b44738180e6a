import { type Command, Option } from "commander";
import type { NodeExtension } from "../node/extension.ts";
import { consensusOption, groupsOption, locksOption, socketsOption } from "./options.ts";
import { interrupted, say } from "./terminal.ts";

/** Options of `coterie node` for parts that an extension adds. */
export interface ExtensionOptions {
  addTo(nodeCommand: Command): void;
  /** Returns the extension that the options select. */
  load(flags: Readonly<Record<string, unknown>>): Promise<NodeExtension>;
}

/** Adds the commands that run or prepare a server on this machine. */
export function nodeCommands(program: Command, extension: ExtensionOptions): void {
  const nodeCommand = program.command("node");
  // Containers set options by environment variables. Switches have no variable, because even `false` would enable them.
  nodeCommand.createOption = (flags, description) => {
    const option = new Option(flags, description);
    return option.isBoolean() ? option : option.env(`COTERIE_${option.name().toUpperCase()}`);
  };
  nodeCommand
    .description("run one node until it is told to stop")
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
    .addOption(socketsOption("the sockets for the links to other nodes, which may use the other kind"))
    .addOption(consensusOption())
    .addOption(groupsOption())
    .option(...locksOption);
  extension.addTo(nodeCommand);
  nodeCommand.action(async (options) => {
    const { node } = await import("../commands/node.ts");
    const { warnOfVariables } = await import("./variables.ts");
    const running = node(options, interrupted(), await extension.load(options));
    // The node now writes warnings to its log.
    warnOfVariables(nodeCommand, process.env);
    return running;
  });

  program
    .command("keygen")
    .description("make the keys with which nodes authenticate each other")
    .argument("<ids...>", "the nodes' names")
    .option("--keys <folder>", "where to keep them", "keys")
    .action(async (ids, { keys }) => (await import("../commands/keygen.ts")).keygen(ids, keys, say));

  program
    .command("recover")
    .description(
      "when a majority of the nodes is permanently lost: let a surviving node, which must be stopped, decide alone",
    )
    .requiredOption("--directory <path>", "the surviving node's folder")
    .requiredOption("--id <name>", "the surviving node's name")
    .option("--voters <ids>", "the voters from now on, separated by commas; default: this node alone")
    .option("--yes-i-may-lose-writes", "do it; without this, only print what would be done")
    .action(async ({ directory, id, voters, yesIMayLoseWrites }) =>
      (await import("../commands/recover.ts")).recover(
        { directory, id, voters: voters?.split(","), acceptLoss: yesIMayLoseWrites === true },
        say,
      ),
    );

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
      const { run } = await import("@coterie/etcd/run");
      await run(args);
    });
}
