import { existsSync, statSync } from "node:fs";
import { type Command, Option } from "commander";
import { clientOf } from "../client/client.ts";
import type { OtherNodes } from "../commands/backups/other-nodes.ts";
import { SettingsError } from "../errors.ts";
import { interrupted, say, sayResult } from "../terminal.ts";
import { clusterCommand, jsonOption } from "./options.ts";

const recoverHelp = (name: string): string => `
Use this only if most voters have lost their disks. If they are only down, start them again.

1. Stop all nodes, and copy each survivor's folder. A recovery cannot be undone.
2. See where each survivor's logs end. Choose the highest term, and then the highest index.
3. Recover that one node. Acknowledged writes that had not reached it are lost.
4. Start it as usual. Start the others with empty folders, and without COTERIE_FOUNDERS.
5. Wait until all nodes vote again: run "ready --all-voters" with all their addresses in --url.
6. Restart all clients. Job numbers and revisions jump ahead, so that none is used twice.

Steps 2 and 3:

  ${name} recover data/a
  ${name} recover data/a --accept-loss`;

/** Tells a file or a pipe from a continuous backup. Throws the system's error for a path that does not exist. */
function isFile(url: string | undefined): boolean {
  if (!url || (/^["'\s~]|^\w{2,}:\//.test(url) && !existsSync(url))) return false;
  return url === "-" || !statSync(url).isDirectory();
}

/** Adds the commands that take and check backups, and that change the folder of a stopped node. */
export function backupCommands(program: Command, others?: OtherNodes): void {
  const name = program.name();
  const files = () => import("../commands/backups/backup.ts");
  const folders = () => import("../commands/backups/folders.ts");

  clusterCommand(
    program,
    "backup <file>",
    "write all data of a running cluster into one file; - is standard output",
  )
    .addHelpText(
      "after",
      `\nThe file is not encrypted. "serve --restore FILE" restores it. Example:\n\n  ${name} backup shop.backup\n  ${name} verify-backup shop.backup`,
    )
    .action(async (file, { nodes, token }) =>
      (await files()).backup(clientOf(nodes, { token }), file, say, others),
    );

  const continuous = () => import("../commands/backups/continuous-backup.ts");
  const urlArgument = ["[url]", "s3://BUCKET/PREFIX or a folder; default: COTERIE_BACKUP_URL"] as const;

  program
    .command("list-backup")
    .description("list the times and branches of a continuous backup; needs COTERIE_BACKUP_KEY")
    .argument(...urlArgument)
    .option(...jsonOption)
    .action(async (url, options) => {
      if (isFile(url)) throw new SettingsError("A backup file has only one point: use verify-backup.");
      await (await continuous()).showRanges({ ...options, url, signal: interrupted() });
    });

  program
    .command("verify-backup")
    .description("check a backup file, or check a continuous backup with a trial restore")
    .argument("[url]", `a file, - for standard input, ${urlArgument[1]}`)
    .option("--at <time>", "the time to restore, such as 2026-01-31T14:05:00Z; default: the latest")
    .option("--branch <number>", "the branch to check; default: the one that a restore takes", Number)
    .option(...jsonOption)
    .action(async (url, options) => {
      if (!isFile(url)) return (await continuous()).verify({ ...options, url, signal: interrupted() });
      if (options.at !== undefined || options.branch !== undefined)
        throw new SettingsError("A backup file has only one point: leave out --at and --branch.");
      const contents = await (await files()).checkFile(url, others);
      sayResult(options.json, { file: url, contents }, `${url} has ${contents}`);
    });

  program
    .command("recover")
    .description("after most nodes are lost for good, make a stopped survivor the only voter")
    .argument("[directory]", "the survivor's folder; default: COTERIE_DATA, or data/coterie")
    .option("--accept-loss", "do it; without this, only print what would be done")
    .option("--yes-i-may-lose-writes", "the same as --accept-loss")
    .option("--directory <path>", "the same as the argument")
    .option("--id <name>", "the survivor's name; default: the one in its folder")
    .addOption(
      new Option("--voters <ids>", "only for the demo: the voters from now on, separated by commas").hideHelp(
        !others,
      ),
    )
    .addHelpText("after", recoverHelp(name))
    .action(async (given, { directory = given, id, voters, acceptLoss, yesIMayLoseWrites }) => {
      if (given !== undefined && given !== directory) throw new SettingsError("Give only one folder.");
      const options = {
        directory,
        id,
        voters: voters?.split(","),
        acceptLoss: Boolean(acceptLoss || yesIMayLoseWrites),
      };
      await (await folders()).recover(options, others);
    });

  program
    .command("adopt")
    .description("accept the folder of a stopped node, after most folders were moved or reverted")
    .argument("[directory]", "the node's folder; default: COTERIE_DATA, or data/coterie")
    .addHelpText(
      "after",
      `
Stop all nodes, run this once for every node's folder, and start them. Writes that the folders lack are lost.
If only a minority was reverted, start these nodes with empty folders instead.`,
    )
    .action(async (directory) => (await folders()).adopt(directory));
}
