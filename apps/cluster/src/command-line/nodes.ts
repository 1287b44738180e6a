import { type Command, Option } from "commander";
import type { NodeExtension } from "../node/extension.ts";
import { whole } from "./arguments.ts";
import { consensusOption, groupsOption, locksOption, socketsOption } from "./options.ts";
import { interrupted, say } from "./terminal.ts";

/** Options of `coterie node` for parts that an extension adds. */
export interface ExtensionOptions {
  addTo(nodeCommand: Command): void;
  /** Returns the extension that the options select. */
  load(flags: Readonly<Record<string, unknown>>): Promise<NodeExtension>;
}

/** Containers set options by environment variables. Switches have no variable, because even `false` would enable them. */
function withVariables(command: Command): Command {
  command.createOption = (flags, description) => {
    const option = new Option(flags, description);
    return option.isBoolean()
      ? option
      : option.env(`COTERIE_${option.name().toUpperCase().replaceAll("-", "_")}`);
  };
  return command;
}

/** Adds the commands that run or prepare a server on this machine. */
export function nodeCommands(program: Command, extension: ExtensionOptions): void {
  withVariables(program.command("serve"))
    .summary("run a node with the store, locks, queues, jobs and workflows, for clients")
    .description(
      "Run a node with the store, locks, queues, jobs and workflows, for clients that have COTERIE_URL. It reads the variables of openCluster: COTERIE_DATA, COTERIE_SEEDS, COTERIE_FOUNDERS, COTERIE_SECRET, COTERIE_TOKENS and others.",
    )
    .option("--http <host:port>", "where to serve clients, the console, probes and metrics", "127.0.0.1:7200")
    .option("--voters <count>", "1, 3, 5 or 7 voters once there are enough nodes; default: 3", whole(1, 7))
    .option("--tls-cert <file>", "serve HTTPS with this certificate")
    .option("--tls-key <file>", "the certificate's key")
    .addOption(
      new Option("--log-format <format>", "json prints one object for each message to standard output")
        .env("COTERIE_LOG_FORMAT")
        .choices(["text", "json"])
        .default("text"),
    )
    .action(async (flags) => (await import("../commands/serve.ts")).serve(flags, program.version() ?? ""));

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
