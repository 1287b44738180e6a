import type { Command } from "commander";
import { say } from "../terminal.ts";
import { clusterCommand, jsonOption } from "./options.ts";

const membersCommands = () => import("../commands/nodes/members.ts");
const addressOption = [
  "--address <address>",
  "only for the demo: tcp://HOST:PORT where the other nodes reach it; default: as discovered by gossip",
] as const;
const forceOption = [
  "--force",
  "only for the demo: make the change even if no majority would be reachable: then the cluster stops until one is",
] as const;

/** Adds `add`, for nodes that do not join by themselves. */
export function addMemberCommand(program: Command): void {
  clusterCommand(program, "add <id>", "add a node that was started with --join, once it has caught up")
    .option(...addressOption)
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (id, options) => say(await (await membersCommands()).add(id, options)));
}

/** Adds the commands that show a cluster, and change its members. */
export function clusterCommands(program: Command): void {
  clusterCommand(program, "status", "show the state of each node of --url")
    .option(...jsonOption)
    .action(async ({ nodes, token, json }) =>
      say(await (await import("../commands/nodes/status.ts")).status(nodes, json, token)),
    );

  clusterCommand(program, "members", "show the members, and how far each is behind")
    .option(...jsonOption)
    .action(async ({ nodes, token, json }) =>
      say(await (await membersCommands()).members(nodes, json, token)),
    );

  clusterCommand(program, "remove <id>", "remove a node for good, whether it runs or not; then stop it")
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (id, options) => say(await (await membersCommands()).remove(id, options)));

  clusterCommand(program, "replace <leaving> <joining>", "replace a node with a new one that is running")
    .option(...addressOption)
    .option(...forceOption)
    .option(...jsonOption)
    .action(async (replaces, joining, options) =>
      say(await (await membersCommands()).add(joining, { ...options, replaces })),
    );
}
