import { Argument, type Command } from "commander";
import {
  problems,
  raiseVersion,
  ready,
  setQuota,
  showQuota,
  transfer,
  verifyData,
} from "../commands/nodes/health.ts";
import { duration, size } from "./arguments.ts";
import { gatewayCommand } from "./options.ts";

/** Adds the commands for readiness, problems, leaders, upgrades and space. */
export function healthCommands(program: Command): void {
  gatewayCommand(program, "ready", "wait until each node of --url has caught up, and its vote counts")
    .option("--all-voters", "also wait until the other voters are up; use this before you stop a node")
    .option("--timeout <duration>", "stop trying after this time; default: 2m", duration)
    .action(ready);
  gatewayCommand(program, "problems", "show what needs attention; exit with 1 if anything does").action(
    problems,
  );
  gatewayCommand(program, "transfer", "move the leaders to another voter")
    .option("--to <id>", "the voter that should lead")
    .option("--group <name>", "only this group, as status names it")
    .action(transfer);
  gatewayCommand(
    program,
    "raise-version",
    "complete an upgrade of Coterie; you cannot roll back afterwards",
  ).action(raiseVersion);
  gatewayCommand(program, "verify-data", "let each node of --url check and repair its files now").action(
    verifyData,
  );

  const quota = program
    .command("quota")
    .description("show or set how much the store and the queues may hold")
    .addHelpText(
      "after",
      `
To free space, use "jobs purge", "runs cancel" or "delete --prefix".
For more space, enlarge the disks, or restart the nodes with a larger COTERIE_QUOTA.`,
    );
  gatewayCommand(quota, "show", "show the use and the limit of each service").action(showQuota);
  gatewayCommand(quota, "set", "fix a limit, whatever space the disks have; not for a store with shards")
    .addArgument(new Argument("<service>").choices(["store", "queues"]))
    .argument("<bytes>", "a size such as 20GB, or auto to let the cluster manage the limit again", (text) =>
      text === "auto" ? text : size(text),
    )
    .action(setQuota);
}
