import type { Command } from "commander";
import { commandName } from "../terminal.ts";
import { duration, whole } from "./arguments.ts";
import { gatewayCommand } from "./options.ts";
import { queueCommands, runCommands } from "./work.ts";

const withWait = (command: Command): Command =>
  command
    .option(
      "--wait",
      "wait until the job has ended, and print its output; exit with 1 unless it has completed",
    )
    .option("--timeout <duration>", "like --wait, but give up after this time, such as 30s", duration);

const jobs = () => import("../commands/jobs/jobs.ts");
const tokens = () => import("../commands/tokens.ts");

/** Adds the commands for jobs, runs and tokens. */
export function gatewayCommands(program: Command): void {
  const ofJobs = program
    .command("jobs")
    .description("add, read, retry and delete jobs, and pause their queues");
  withWait(gatewayCommand(ofJobs, "add <name>", "add a job, and print its number"))
    .argument("[json]", "the job's input; -: read it from standard input")
    .option("--id <text>", "an idempotency key: a second job with the same name and key is not added")
    .option("--delay <duration>", "start the job after this time, such as 30s or 2h", duration)
    .option("--keep <duration>", "keep the job for this time after its end; default: 1d", duration)
    .option("--tags <list>", "tags by which the job can be found, separated by commas")
    .addHelpText("after", () => `\nExample:\n\n  ${commandName()} jobs add mail '{"to":"ada"}'`)
    .action(async (name, input, options) => (await jobs()).addJob(name, input, options));
  withWait(gatewayCommand(ofJobs, "get <name>", "print a job's status and output"))
    .argument("<number>", "the number that add has printed", whole(1, Number.MAX_SAFE_INTEGER))
    .option("--details", "also print the job's input, and its attempts with their errors")
    .action(async (name, id, options) => (await jobs()).getJob(name, id, options));
  gatewayCommand(ofJobs, "list <name>", "print the newest jobs with their statuses")
    .option("--status <status>", "only waiting, delayed, running, completed, failed or cancelled jobs")
    .option("--tags <list>", "only jobs with all of these tags, separated by commas")
    .option("--limit <count>", "the maximum number of jobs; default: 100", whole(1, 1_000))
    .action(async (name, options) => (await jobs()).listJobs(name, options));
  gatewayCommand(ofJobs, "cancel <name>", "cancel a job, even if it is running, and print its status")
    .argument("<number>", "the number that add has printed", whole(1, Number.MAX_SAFE_INTEGER))
    .action(async (name, id, options) => (await jobs()).cancelJob(name, id, options));

  queueCommands(ofJobs);
  runCommands(program);

  const ofTokens = program
    .command("tokens")
    .description("create, list and revoke the tokens of clients and operators");
  gatewayCommand(ofTokens, "create <name>", "create a token, and print its text, which cannot be shown again")
    .requiredOption(
      "--scope <scope>",
      "all, or SERVICE:RIGHT[:PREFIX] such as jobs:write:mail; can be repeated",
      (scope: string, earlier: readonly string[] = []) => [...earlier, scope],
    )
    .option("--ttl <duration>", "let the token expire after this time, such as 90d", duration)
    .addHelpText(
      "after",
      () => `
The services are store, jobs (or queues), locks (or coordination), workflows (or objects) and cluster.
The rights are read, write, and for jobs also add.
Only serve on loopback works without tokens; otherwise set COTERIE_TOKENS. The first token must have the scope all:

  export COTERIE_TOKEN=$(${commandName()} tokens create admin --scope all)`,
    )
    .action(async (name, options) => (await tokens()).createToken(name, options));
  gatewayCommand(ofTokens, "list", "show the valid tokens").action(async (options) =>
    (await tokens()).listTokens(options),
  );
  gatewayCommand(ofTokens, "revoke <name>", "end a token and its connections").action(async (name, options) =>
    (await tokens()).revokeToken(name, options),
  );
}
