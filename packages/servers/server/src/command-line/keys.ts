import { isUtf8 } from "node:buffer";
import { printable } from "@coterie/options/internal";
import { type Command, Option } from "commander";
import { clientOf } from "../client/client.ts";
import { interrupted, note, onOutputFailure, say, sayResult } from "../terminal.ts";
import { pairs, revision, revisionOrNone } from "./arguments.ts";
import { clusterCommand, jsonOption } from "./options.ts";

/** Converts bytes for JSON output: to text if they are valid UTF-8, otherwise to base64. */
function jsonValue(value: Uint8Array): { readonly value: string } | { readonly base64: string } {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  return isUtf8(bytes) ? { value: bytes.toString() } : { base64: bytes.toString("base64") };
}

/** Adds the commands for keys and locks. */
export function keyCommands(program: Command): void {
  clusterCommand(program, "put <key> <value>", "write a key")
    .option(...jsonOption)
    .option("--if-match <revision>", "only if the key has this revision; *: only if it exists", revision)
    .action(async (key, value, { nodes, token, ifMatch, json }) => {
      const written = await clientOf(nodes, { token }).put(key, value, ifMatch);
      sayResult(json, { key, revision: written }, `revision ${written}`);
    });

  clusterCommand(program, "get <key>", "print a key's value")
    .option("--json", "print JSON, with the revision; a value that is not text is in the field base64")
    .option("--stale", "read from the first node that answers, which may lack the latest writes")
    .action(async (key, { nodes, token, stale, json }) => {
      const found = await clientOf(nodes, { token }).get(key, stale ? "stale" : "linearizable");
      if (found && json) say(JSON.stringify({ key, revision: found.revision, ...jsonValue(found.value) }));
      else if (found)
        process.stdout.write(
          process.stdout.isTTY ? printable(Buffer.from(found.value).toString(), "lines") : found.value,
        );
      else program.error(`${program.name()}: there is no key ${printable(key)}`, { exitCode: 1 });
    });

  clusterCommand(program, "delete <key>", "remove a key, or all keys with a prefix")
    .addOption(
      new Option("--prefix", "remove all keys that begin with <key>; needs --url").conflicts("ifMatch"),
    )
    .option(...jsonOption)
    .option("--if-match <revision>", "only if the key has this revision; *: only if it exists", revision)
    .action(async (key, { nodes, token, ifMatch, json, prefix }) => {
      if (prefix)
        return (await import("../commands/keys/many-keys.ts")).removeAll(
          clientOf(nodes, { token, timeoutMs: 120_000 }),
          key,
          json,
        );
      if (await clientOf(nodes, { token }).remove(key, ifMatch))
        sayResult(json, { key, removed: true }, "removed");
      else program.error(`${program.name()}: there is no key ${printable(key)}`, { exitCode: 1 });
    });

  clusterCommand(program, "list", "print the keys, or those with a prefix, one per line")
    .argument("[prefix]", "", "")
    .option("--json", "print an object for each key, with its revision and size")
    .action(async (prefix, { nodes, token, json }) =>
      (await import("../commands/keys/many-keys.ts")).list(clientOf(nodes, { token }), prefix, json),
    );

  clusterCommand(program, "txn", "change several keys atomically")
    .option(
      "--if <key=revision>",
      "only if the key has this revision; 0: only if it does not exist; can be repeated",
      pairs(revisionOrNone),
    )
    .option("--put <key=value>", "write a key; can be repeated", pairs(String))
    .option("--delete <key>", "remove a key; can be repeated", (key, earlier: readonly string[] = []) => [
      ...earlier,
      key,
    ])
    .option(...jsonOption)
    .action(async ({ nodes, token, json, url: _, ...changes }) =>
      (await import("../commands/keys/many-keys.ts")).txn(clientOf(nodes, { token }), changes, json),
    );

  clusterCommand(
    program,
    "lock <name>",
    "run a program while holding a lock; without a program, hold the lock until Ctrl-C",
  )
    .argument("[program...]", "after --; its fencing token is in COTERIE_FENCING_TOKEN")
    .option("--now", "exit with 1 at once when another client holds the lock")
    .action(async (name, command, options) => {
      const { lock } = await import("../commands/keys/lock.ts");
      // If this process ended first, the program would run on without the lock.
      onOutputFailure("go on");
      const signal = interrupted(["SIGTERM", "SIGHUP", "SIGQUIT"]);
      process.exitCode = await lock(name, { ...options, command, say: note, signal });
    });

  clusterCommand(
    program,
    "watch <key>",
    "print a key's revision and value whenever they change, until Ctrl-C",
  ).action(async (key, { nodes, token }) =>
    (await import("../commands/keys/watch.ts")).watch(clientOf(nodes, { token }), key, interrupted()),
  );
}
