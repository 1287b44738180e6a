import { type Command, Option } from "commander";
import { type ClientOptions, StoreClient } from "../client/client.ts";
import { consensusNames } from "../consensus.ts";
import { socketsNames } from "../sockets.ts";
import { token, urls, whole } from "./arguments.ts";
import { explainWaiting } from "./terminal.ts";

export const encodingOption = [
  "--encoding <name>",
  "the file's encoding; default: the one of its byte-order mark, or UTF-8",
] as const;

export const consensusOption = (): Option =>
  new Option("--consensus <name>", "the consensus protocol; the same on all nodes, and never changed")
    .choices(consensusNames)
    .default("raft")
    .env("COTERIE_CONSENSUS");

export const groupsOption = (): Option =>
  new Option(
    "--groups <count>",
    "the number of replicated groups that share the keys, each with its own leader; the same on all nodes, and never decreased",
  )
    .argParser(whole(1, 64))
    .default(1);

/** `more`: the choices beyond those of the transport. */
export function socketsOption(description: string, ...more: string[]): Option {
  const option = new Option("--sockets <kind>", `${description}; default: libzmq, or net if it does not load`)
    .choices([...socketsNames, ...more])
    .env("COTERIE_SOCKETS");
  const check = option.parseArg!;
  // An empty variable selects the default, as it does for the transport.
  return option.argParser((value) => value && check(value, undefined));
}

export const locksOption = ["--no-locks", "do not serve locks; the same on all nodes"] as const;

const nodesDefault = Array.from({ length: 5 }, (_, i) => `http://127.0.0.1:${7101 + i}`).join(",");

export const jsonOption = ["--json", "print JSON"] as const;

/** Adds a command for a running cluster, such as `get <key>`. */
export function clusterCommand(program: Command, usage: string, description: string): Command {
  return program
    .command(usage)
    .description(description)
    .addOption(
      new Option(
        "--nodes <urls>",
        "the HTTP addresses of the nodes, or of their consoles, separated by commas",
      )
        .argParser(urls)
        .default(urls(nodesDefault))
        .env("COTERIE_NODES"),
    )
    .addOption(
      // COTERIE_TOKEN is a client's token for a gateway.
      new Option("--token <text>", "for a console's authorize: sent as Authorization: Bearer TEXT")
        .argParser(token)
        .env("COTERIE_API_TOKEN"),
    );
}

/** A client that prints why a command is waiting. */
export function clientOf(nodes: readonly string[], options: ClientOptions): StoreClient {
  return new StoreClient(nodes, { ...explainWaiting, ...options });
}
