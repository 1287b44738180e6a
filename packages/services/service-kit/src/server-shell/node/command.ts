// What the commands of all servers have in common: signals, exit codes, `recover` and `adopt`.
import { parseArgs } from "node:util";
import { adoptFolder } from "@coterie/host";
import { errorText } from "@coterie/node-kit";
import { plainValue } from "@coterie/options";
import { printable } from "@coterie/options/internal";
import type { Disk, NodeId } from "@coterie/ports";
import { InsecureAddressError } from "@coterie/transport";
import { type NodeOptions, RunningNode } from "./node.ts";
import { inStoppedNode, recoverNode } from "./recovery.ts";
import { surviveReloadSignal } from "./reload-signal.ts";

const insecureAdvice =
  "Other machines can reach the port for the links between servers. Encrypt the links with --secret-file FILE, or set --insecure on a trusted network.";

/** A protocol's `recoverQuorum`. */
type RecoverQuorum = (
  disk: Disk,
  options: { readonly group: string; readonly id: NodeId; readonly acceptLoss: boolean },
) => Promise<{
  readonly before: { readonly voters: readonly NodeId[] };
  readonly last: { readonly index: number; readonly term: number };
}>;

export interface ServerCommand extends Pick<NodeOptions, "group" | "replicated"> {
  /** The name of the command, with which its messages begin. */
  readonly name: string;
  /** The settings that name ports, for the advice if a port is in use. */
  readonly ports: string;
  readonly recoverQuorum: RecoverQuorum;
  /** Reads the flags, and calls `start` unless they ask for something else, such as help. */
  main(args: readonly string[], server: ServerProcess): Promise<void>;
}

export interface ServerProcess {
  /** Prints a line to standard error. */
  warn(text: string): void;
  /** Like `RunningNode.start`. The node then runs until it fails, or until the process gets SIGINT or SIGTERM. */
  start(host: NodeOptions["host"], openParts: (node: RunningNode) => Promise<void>): Promise<RunningNode>;
}

/** Runs a server's command line. The exit code is 0 after a signal, 1 if the node fails, and 2 if it does not start. */
export async function runServer(command: ServerCommand, args: readonly string[]): Promise<void> {
  const { name, group, replicated, ports } = command;
  const warn = (text: string): void => console.error(`${name}: ${printable(text, "message")}`);
  let stopping = false;
  const start: ServerProcess["start"] = (host, openParts) => {
    let current: RunningNode | undefined;
    const stop = async (): Promise<void> => {
      stopping = true;
      await current?.[Symbol.asyncDispose]().catch((error: unknown) => exit(1, error));
      // Pending timers must not keep the process alive.
      process.exit();
    };
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void stop());
    surviveReloadSignal();
    const options = { host, group, replicated, command: name };
    const started = RunningNode.start(options, (node) => {
      current = node;
      return openParts(node);
    });
    return started.then((node) => {
      const { failed } = node.host;
      if (failed.aborted) exit(1, failed.reason);
      failed.addEventListener("abort", () => exit(1, failed.reason));
      return node;
    });
  };
  const exit = (code: number, error: unknown): never => {
    // The transport's error names its own options, not the flags.
    warn(error instanceof InsecureAddressError ? insecureAdvice : errorText(error));
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE")
      console.error(`Stop the program that listens there, or change ${ports}.`);
    // Resources that were opened before the error would keep the process alive.
    process.exit(code);
  };
  try {
    if (args[0] === "recover") await recover(command, args.slice(1));
    else if (args[0] === "adopt") await adopt(command, args.slice(1));
    else await command.main(args, { warn, start });
  } catch (error) {
    // Closing the node ends whatever its start was waiting for.
    if (!stopping) exit(2, error);
  }
}

async function recover({ name, group, recoverQuorum }: ServerCommand, args: string[]): Promise<void> {
  const usage = `Usage: ${name} recover DIRECTORY [--accept-loss]

Makes a stopped node the only voter, after most nodes were lost for good. Writes that have not reached this node are lost.
Without --accept-loss, nothing is changed.`;
  const options = { "accept-loss": { type: "boolean" }, help: { type: "boolean", short: "h" } } as const;
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  if (values.help) return console.log(usage);
  if (positionals.length !== 1) throw new Error(usage);
  await inStoppedNode(plainValue(positionals[0]!), async (disk, id) => {
    const { before, last } = await recoverQuorum(disk, { group, id, acceptLoss: false });
    console.log(
      `The voters were ${before.voters.join(", ")}. The log of ${id} ends at index ${last.index} of term ${last.term}.`,
    );
    if (!values["accept-loss"])
      return console.log(
        "Nothing was changed. Among several survivors, the one with the highest term, and then the highest index, has lost the least. Recover that one with --accept-loss.",
      );
    await recoverNode(disk, 1, () => recoverQuorum(disk, { group, id, acceptLoss: true }));
    console.log(
      `${id} is now the only voter. Start it. It refuses the other nodes until their folders are empty.`,
    );
  });
}

async function adopt({ name }: ServerCommand, args: string[]): Promise<void> {
  const usage = `Usage: ${name} adopt DIRECTORY

Accepts the folder of a stopped node, after most folders were moved or restored. Stop all nodes, run this once for every node's
folder, and start them. Writes that the folders lack are lost.`;
  const options = { help: { type: "boolean", short: "h" } } as const;
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  if (values.help) return console.log(usage);
  if (positionals.length !== 1) throw new Error(usage);
  const directory = plainValue(positionals[0]!);
  await adoptFolder(directory);
  console.log(`${directory} is adopted. Start the nodes once you have adopted the folder of each.`);
}
