// Generates the list in docs/reference/errors.md from the comments of the errors (see error-codes.ts). Reports codes without a
// description, a page that is out of date, and documents that name a code that does not exist. `--write` updates the page.
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { projectFolders, root } from "../launch/projects.mjs";
import { Catalog, type ErrorCode, outcomes, type Source } from "./error-codes.ts";
import { documentPaths, packagesWithSources, sourceFiles } from "./source-files.ts";

const page = "docs/reference/errors.md";
const marker = "<!-- Generated from the source: node tools/ci/error-page.ts --write -->\n";

/** The packages whose errors most users meet. The others follow in alphabetical order. */
const first = [
  ...[
    "cluster",
    "store",
    "coordination",
    "queue",
    "tasks",
    "objects",
    "outbox",
    "crdt-sync",
    "crdt",
    "console",
  ],
  ...["node-kit", "options", "raft", "log-engine", "state-machine", "host", "storage", "transport"],
];

/** The page's introduction gives this advice once, so the entries leave it out. */
const usualAdvice = [
  /^Correct the (?:value|argument) named in the message\.$/,
  /^(?:Correct the .* as the message describes|Follow the advice in the message)\.$/,
];

/** The introduction also says what to do after an unknown outcome. */
const usualCaution =
  /(?<=\.) (?:If `mayCommit` is true, (?:retry only if the \w+ is idempotent|read the object[^.]*)|If the request modifies data[^.]*|(?:Retry|Repeat a call|Push the task again) only if (?:it|the call) is idempotent)\./g;

/** The section of one description. Further codes with that description only get an anchor in it. */
function sectionOf({ code, carrier, description }: ErrorCode, aliases: readonly ErrorCode[]): string {
  // Codes in lower case are only unique within their class, so their title names it.
  const isUnique = code !== undefined && code === code.toUpperCase();
  const owner = code === undefined || isUnique ? "" : ` (${carrier.split(".")[0]})`;
  const outcome = outcomes[description.happened];
  const others = aliases.map((one) => `<a id="${one.code!.toLowerCase()}"></a>\`${one.code}\``);
  const sentences = [
    isUnique && `\`${carrier}\`:`,
    description.meaning,
    outcome && `**${outcome}.**`,
    !usualAdvice.some((usual) => usual.test(description.advice)) &&
      description.advice.replaceAll(usualCaution, ""),
    others.length > 0 && `Also ${others.join(", ")}.`,
  ];
  return `### \`${code ?? carrier}\`${owner}\n\n${sentences.filter(Boolean).join(" ")}`;
}

export function render(codes: readonly ErrorCode[]): string {
  const present = new Set(codes.map((one) => one.package));
  const packages = [...new Set([...first.filter((name) => present.has(name)), ...[...present].sort()])];
  const ordered = packages.flatMap((name) => codes.filter((one) => one.package === name));
  const alike = Map.groupBy(ordered, (one) => one.description).values();
  const blocks = [...Map.groupBy(alike, ([main]) => main!.package)].flatMap(([name, groups]) => [
    `## @coterie/${name}`,
    ...groups.map(([main, ...aliases]) => sectionOf(main!, aliases)),
  ]);
  return `\n${blocks.join("\n\n")}\n`;
}

const upperCaseName = /\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b/g;
/** Codes of Node.js, and environment variables that the servers derive from the names of their flags. */
const foreign =
  /^ERR_(MODULE|REQUIRE|PACKAGE|UNSUPPORTED_(?!NODE)|UNKNOWN_(FILE|BUILTIN)|DLOPEN|PNPM|SSL|TLS)|^ETCD_(?!OPTION)/;

/** The names in a document that start like an error code, but are neither a code nor another name in the source. */
export function unknownCodes(
  text: string,
  codes: readonly ErrorCode[],
  names: ReadonlySet<string>,
): string[] {
  const known = new Set(codes.map(({ code }) => code));
  const prefixes = new Set(codes.map(({ code }) => code?.split("_")[0]));
  return [...new Set(text.match(upperCaseName))].filter(
    (name) => prefixes.has(name.split("_")[0]) && !known.has(name) && !names.has(name) && !foreign.test(name),
  );
}

/** The sources in a subfolder of each project. */
function read(projects: readonly string[], inside = "."): Source[] {
  return projects.flatMap((project) =>
    [...sourceFiles(join(root, project, inside), /\.ts$/)].sort().map((file) => ({
      package: basename(project),
      path: relative(root, file).replaceAll(sep, "/"),
      text: readFileSync(file, "utf8"),
    })),
  );
}

if (import.meta.main) {
  const sources = read(packagesWithSources(), "src");
  // The files named errors.ts come first, because they have each package's most common errors.
  const isMain = ({ path }: Source): number => Number(path.endsWith("/src/errors.ts"));
  const { codes, problems } = new Catalog(sources.toSorted((a, b) => isMain(b) - isMain(a)));

  const text = readFileSync(join(root, page), "utf8");
  const renewed = text.split(marker)[0] + marker + render(codes);
  if (process.argv.includes("--write")) writeFileSync(join(root, page), renewed);
  else if (renewed !== text) problems.push(`${page} is out of date: node tools/ci/error-page.ts --write`);

  const all = read(projectFolders());
  const names = new Set(all.flatMap(({ text }) => text.match(upperCaseName) ?? []));
  // The commands derive some variables from their flags. command-line.ts checks the names in variables.md.
  for (const path of documentPaths)
    for (const file of sourceFiles(join(root, path), /(?<!CHANGELOG|variables)\.md$/))
      for (const name of unknownCodes(readFileSync(file, "utf8"), codes, names))
        problems.push(`${relative(root, file)}: ${name} is neither an error code nor a name in the source`);

  for (const problem of problems) console.error(`errors: ${problem}`);
  console.log(
    problems.length > 0 ? `errors: ${problems.length} problems` : `errors: ok, ${codes.length} entries`,
  );
  process.exitCode = problems.length > 0 ? 1 : 0;
}
