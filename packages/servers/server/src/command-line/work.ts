import { type Command, Option } from "commander";
import {
  changeQueue,
  configureQueue,
  countJobs,
  listSchedules,
  removeSchedule,
  showQueueOptions,
} from "../commands/jobs/queues.ts";
import { changeRuns, getRun, listRuns } from "../commands/jobs/runs.ts";
import { SettingsError } from "../errors.ts";
import { duration, pairs, size, whole } from "./arguments.ts";
import { gatewayCommand } from "./options.ts";

const positive = whole(1, Number.MAX_SAFE_INTEGER);

/** An option's name says its unit. */
function optionValue(text: string, name: string): number | null | "default" {
  if (text === "default") return text;
  if (text === "none") return null;
  if (/bytes/i.test(name)) return size(text);
  return /Ms(?![a-z])/.test(name) && !/^\d+$/.test(text)
    ? duration(text)
    : whole(0, Number.MAX_SAFE_INTEGER)(text);
}

/** Adds the subcommands of `jobs` that repair a queue. */
export function queueCommands(jobs: Command): void {
  gatewayCommand(jobs, "counts", "show the size of each queue; failed jobs wait in NAME.dead").action(
    countJobs,
  );
  gatewayCommand(jobs, "retry <name>", "give failed jobs a fresh set of attempts")
    .argument("[number]", "one job", positive)
    .option("--all", "all failed jobs with this name")
    .action((name, number, options) => {
      if ((number === undefined) === !options.all)
        throw new SettingsError("Give either the number of a job or --all.");
      return changeQueue(name, "retry", options, { number });
    });
  gatewayCommand(jobs, "purge <name>", "delete all failed or all waiting jobs with this name, for good")
    .addOption(
      new Option("--status <status>", "required; waiting includes delayed jobs").choices([
        "failed",
        "waiting",
      ]),
    )
    .action((name, options) => {
      const only = options.status;
      if (only === undefined) throw new SettingsError("Give --status failed or --status waiting.");
      return changeQueue(name, "purge", options, { only });
    });
  gatewayCommand(jobs, "move <name> <to>", "move all waiting jobs to another queue").action(
    (name, to, options) => changeQueue(name, "move", options, { to }),
  );
  gatewayCommand(jobs, "pause <name>", "start no more jobs; running jobs continue").action((name, options) =>
    changeQueue(name, "pause", options),
  );
  gatewayCommand(jobs, "resume <name>", "start jobs again").action((name, options) =>
    changeQueue(name, "resume", options),
  );
  gatewayCommand(jobs, "configure <name>", "change the limits of a queue")
    .argument(
      "<option=value...>",
      "such as ttlMs=1d, holdMsMax=5m, bytesMax=500MB, rateMax=none, or rateMax=default to end an override",
      pairs(optionValue),
    )
    .action(configureQueue);
  gatewayCommand(jobs, "options <name>", "show the options of a queue, and what has set them").action(
    showQueueOptions,
  );
  gatewayCommand(jobs, "schedules", "show the schedules").action(listSchedules);
  gatewayCommand(jobs, "unschedule <name> <id>", "remove a schedule").action(removeSchedule);
}

export function runCommands(program: Command): void {
  const runs = program.command("runs").description("read, retry and cancel the runs of workflows");
  const withStatus = (usage: string, description: string): Command =>
    gatewayCommand(runs, usage, description).addOption(
      new Option("--status <status>", "all runs with this status").choices([
        "running",
        "blocked",
        "completed",
        "failed",
        "cancelled",
      ]),
    );
  withStatus("list <workflow>", "print the newest runs")
    .option("--limit <count>", "the maximum number of runs; default: 100", positive)
    .action(listRuns);
  gatewayCommand(runs, "get <workflow> <id>", "print a run with its steps").action(getRun);
  withStatus("retry <workflow> [id]", "continue failed or blocked runs; a worker must be up")
    .option("--from <step>", "repeat this step and all later ones")
    .addOption(
      new Option("--from-number <number>", "like --from, for a step that shares its name")
        .argParser(whole(0, Number.MAX_SAFE_INTEGER))
        .conflicts("from"),
    )
    .option("--to-version <number>", "continue with this version of the workflow", positive)
    .action((type, id, options) => changeRuns("retry", type, id, options));
  withStatus("resume <workflow> [id]", "continue parked runs").action((type, id, options) =>
    changeRuns("resume", type, id, options),
  );
  withStatus("cancel <workflow> [id]", "cancel runs, and let them undo their work")
    .option("--force", "end them at once, without undoing anything")
    .action((type, id, options) => changeRuns(options.force ? "end" : "cancel", type, id, options));
}
