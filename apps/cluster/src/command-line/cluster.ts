import { Argument, type Command } from "commander";
import type { Shell } from "../commands/completion.ts";
import { whole } from "./arguments.ts";
import { clientOf, clusterCommand, jsonOption } from "./options.ts";
import { interrupted, say } from "./terminal.ts";

/** Adds the commands that show, measure and back up a cluster, and change its members. */
export function clusterCommands(program: Command): void {
  clusterCommand(program, "status", "show the state of each node")
    .option(...jsonOption)
    .action(async ({ nodes, token, json }) =>
      say(await (await import("../commands/status.ts")).status(nodes, json, token)),
    );

  clusterCommand(program, "bench", "measure writes and reads through all nodes concurrently")
    .option("--clients <count>", "concurrent clients", whole(1, 1024), 64)
    .option("--seconds <count>", "the duration for writes and for reads", whole(1, 3600), 5)
    .option(...jsonOption)
    .action(async (options) =>
      (await import("../commands/bench.ts")).bench({ ...options, signal: interrupted() }),
    );

  clusterCommand(program, "backup <file>", "write all data of a running cluster into one file").action(
    async (file, { nodes, token }) =>
      (await import("../commands/backup.ts")).backup(clientOf(nodes, { token }), file, say),
  );

  clusterCommand(
    program,
    "restore <file>",
    "restore a backup into a new cluster, whatever its names and number of nodes",
  ).action(async (file, { nodes, token }) =>
    (await import("../commands/restore.ts")).restore(
      clientOf(nodes, { token, timeoutMs: 60_000 }),
      file,
      say,
    ),
  );

  const continuous = (): Promise<typeof import("../commands/continuous-backup.ts")> =>
    import("../commands/continuous-backup.ts");
  const urlArgument = ["[url]", "s3://BUCKET/PREFIX or a folder; default: COTERIE_BACKUP_URL"] as const;

  program
    .command("list-backup")
    .description("list the times that a continuous backup can restore; needs COTERIE_BACKUP_KEY")
    .argument(...urlArgument)
    .option(...jsonOption)
    .action(async (url, options) =>
      (await continuous()).showRanges({ ...options, url, signal: interrupted() }),
    );

  program
    .command("verify-backup")
    .description("check all of a continuous backup, and restore it into a temporary folder")
    .argument(...urlArgument)
    .option("--at <time>", "the time to restore, such as 2026-01-31T14:05:00Z; default: the latest")
    .option("--branch <number>", "the branch to check; default: the one that a restore takes", Number)
    .option(...jsonOption)
    .action(async (url, options) => (await continuous()).verify({ ...options, url, signal: interrupted() }));

  program
    .command("completion")
    .description('complete commands and options in a shell: eval "$(coterie completion bash)"')
    .addArgument(new Argument("<shell>").choices(["bash", "zsh", "fish"]))
    .action(async (shell: Shell) => {
      const { completion } = await import("../commands/completion.ts");
      say(completion(shell, program));
    });

  const membersCommands = (): Promise<typeof import("../commands/members.ts")> =>
    import("../commands/members.ts");
  const addressOption = [
    "--address <address>",
    "tcp://HOST:PORT where the other nodes reach it; default: as discovered by gossip",
  ] as const;
  const forceOption = [
    "--force",
    "make the change even if no majority would be reachable: then the cluster stops until one is",
  ] as const;

  clusterCommand(program, "members", "show the members, and how far each is behind")
    .option(...jsonOption)
    .action(async ({ nodes, token, json }) =>
      say(await (await membersCommands()).members(nodes, json, token)),
    );

  clusterCommand(program, "add <id>", "add a node that was started with --join, once it has caught up")
    .option(...addressOption)
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (id, options) => say(await (await membersCommands()).add(id, options)));

  clusterCommand(program, "remove <id>", "remove a node from the cluster")
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (id, options) => say(await (await membersCommands()).remove(id, options)));

  clusterCommand(
    program,
    "replace <leaving> <joining>",
    "replace a node with one that was started with --join",
  )
    .option(...addressOption)
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (replaces, joining, options) =>
      say(await (await membersCommands()).add(joining, { ...options, replaces })),
    );
}
