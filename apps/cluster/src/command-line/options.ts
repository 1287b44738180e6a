import { whole } from "@coterie/server/internal";
import { Option } from "commander";
import { consensusNames } from "../consensus.ts";
import { socketsNames } from "../sockets.ts";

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
