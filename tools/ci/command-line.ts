// Checks the pages about the command line and the environment variables against the code. The tables of commands and flags are
// generated from the help, and `--write` updates them. The table of variables is written by hand.
//
//   <!-- commands: Keys and locks -->       a group of the help
//   <!-- /commands -->
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "../launch/projects.mjs";
import { renewSections } from "./generated-sections.ts";
import { packagesWithSources, sourceFiles } from "./source-files.ts";
import { variableProblems, variablesIn } from "./variables.ts";

/** The parts of Commander's classes that this check reads. */
interface Option {
  readonly flags: string;
  readonly long: string;
  readonly description: string;
  readonly hidden: boolean;
  readonly mandatory: boolean;
  readonly envVar?: string;
  readonly argChoices?: readonly string[];
  readonly defaultValue?: unknown;
}

interface Command {
  readonly parent: Command | null;
  readonly commands: readonly Command[];
  readonly options: readonly Option[];
  name(): string;
  usage(): string;
  description(): string;
  helpGroup(): string;
}

const leavesOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);
const pathOf = (command: Command): string =>
  command.parent?.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();
const groupOf = (command: Command): string => command.helpGroup().split(/[,:]/)[0]!;
const flagsOf = ({ options }: Command): Option[] => options.filter(({ hidden }) => !hidden);
const code = (text: string): string => `\`${text}\``;

/** The page describes these flags once, by hand. */
const isCommon = ({ flags }: Option): boolean =>
  ["--url <urls>", "--nodes <urls>", "--token <text>", "--json"].includes(flags);

/** Turns a line of the help into Markdown. */
function sentence(help: string): string {
  const literal =
    /`[^`]*`|eval ".*"|--[\w-]+|COTERIE_\w+|<\w+>|\S+:\/\/\S*[^\s,]|\w+:[A-Za-z][^\s;]*|\*|^json\b|^all(?=,)|(?<=of )start\b/g;
  const text = help
    .replaceAll(literal, (found) => code(found.replaceAll("`", "")))
    .replace("; default:", ". Default:");
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`.replaceAll("|", "\\|");
}

function meaningOf({ description, mandatory, argChoices, defaultValue }: Option): string {
  const hasDefault = typeof defaultValue === "string" || typeof defaultValue === "number";
  return [
    mandatory && "Required.",
    sentence(description),
    argChoices && `One of ${argChoices.map(code).join(", ")}.`,
    hasDefault && `Default: ${code(String(defaultValue))}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  return `${[head, head.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |\n`).join("")}\n`;
}

/** No application depends on the demo, so the page leaves its flags to `--help`. */
const demoGroup = "The demo";

const commonFlagsOf = (command: Command): string =>
  flagsOf(command)
    .filter(isCommon)
    .map(({ long }) => code(long))
    .join(" ");

function render(commands: readonly Command[], listsFlags: boolean): string {
  const [common, ...others] = new Set(commands.map(commonFlagsOf));
  const columns = listsFlags && others.length > 0 ? 3 : 2;
  const note = common && others.length === 0 ? `Common flags of all these commands: ${common}.\n\n` : "";
  const rows = commands.map((command) =>
    [
      code(`${pathOf(command)} ${command.usage().replace("[options]", "").trim()}`.trim()),
      sentence(command.description()),
      commonFlagsOf(command),
    ].slice(0, columns),
  );
  const users = new Map<string, string[]>();
  for (const command of commands)
    for (const option of flagsOf(command).filter((one) => !isCommon(one))) {
      const cells = `${code(option.flags)} | ${meaningOf(option)}`;
      users.set(cells, [...(users.get(cells) ?? []), code(pathOf(command))]);
    }
  const flags = [...users].map(([cells, names]) => [names.join(", "), cells]);
  return `\n${note}${table(["Command", "Purpose", "Common flags"].slice(0, columns), rows)}${table(["Command", "Flag", "Meaning"], listsFlags ? flags : [])}`;
}

const { program }: { program: Command } = await import(
  pathToFileURL(join(root, "apps/cluster/src/main.ts")).href
);
const commands = leavesOf(program);
const options = commands.flatMap((command) => command.options);

async function commandProblems(file: string): Promise<string[]> {
  const page = readFileSync(file, "utf8");
  const problems: string[] = [];
  const groups = new Set(program.commands.map(groupOf));
  const renewed = await renewSections(page, "commands", (group) => {
    if (!groups.delete(group)) problems.push(`has a section for "${group}", which is no group of the help`);
    const members = program.commands.filter((command) => groupOf(command) === group);
    return render(members.flatMap(leavesOf), group !== demoGroup);
  });
  for (const group of groups) problems.push(`lacks the section <!-- commands: ${group} -->`);
  if (process.argv.includes("--write")) writeFileSync(file, renewed);
  else if (renewed !== page)
    problems.push("is out of date: node --conditions=@coterie/source tools/ci/command-line.ts --write");
  // The parts that are written by hand: any flag, and the commands in a table's first column.
  const known = new Set([
    "--help",
    ...[...program.options, ...options].map(({ long }) => long),
    ...commands.map(pathOf),
  ]);
  const firstCells = renewed.match(/^\|[^|]*/gm)?.join() ?? "";
  for (const [, name] of [...renewed.matchAll(/`(--[a-z-]+)/g), ...firstCells.matchAll(/`([a-z][a-z -]*)`/g)])
    if (!known.has(name!)) problems.push(`names ${name}, which does not exist`);
  return problems;
}

const sources = [...packagesWithSources(), "apps/cluster"]
  .flatMap((folder) => [...sourceFiles(join(root, folder, "src"), /\.ts$/)])
  .map((file) => readFileSync(file, "utf8"))
  .filter((text) => /COTERIE_|AWS_/.test(text));
const used = new Set([...variablesIn(sources), ...options.flatMap(({ envVar }) => envVar ?? [])]);

const commandPage = "docs/reference/command-line.md";
const variablePage = "docs/reference/variables.md";
const problems = [
  ...(await commandProblems(join(root, commandPage))).map((text) => `${commandPage} ${text}`),
  ...variableProblems(readFileSync(join(root, variablePage), "utf8"), used).map(
    (text) => `${variablePage} ${text}`,
  ),
];
for (const problem of problems) console.error(`command-line: ${problem}`);
if (problems.length === 0)
  console.log(`command-line: ok, ${commands.length} commands and ${used.size} variables`);
process.exitCode = problems.length > 0 ? 1 : 0;
