// Generates the documentation's option tables from the code. Defaults and limits are from the table that validates the options;
// descriptions are from the options' comments. Reports pages that are out of date; `--write` updates them.
//
//   <!-- options: mapTable -->       a table of the package's src/options.ts
//   <!-- /options -->
//
// `gateway/gatewayTable` is a table of src/gateway/options.ts.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { packageFolders, root } from "../launch/projects.mjs";
import { renewSections } from "./generated-sections.ts";

interface Rule {
  readonly default?: unknown;
  readonly min?: number;
  readonly max?: number;
  readonly oneOf?: readonly unknown[];
}

/** The comment above an option in an interface, or in an interface that it extends. */
function commentOf(source: string, type: string, option: string): string | undefined {
  const found = new RegExp(`export interface ${type}\\b([^{]*)\\{[\\s\\S]*?\\n\\}\\n`).exec(source);
  if (found === null) return undefined;
  const comment = new RegExp(`/\\*\\*((?:(?!\\*/)[\\s\\S])*)\\*/\\s*readonly ${option}\\??:`).exec(
    found[0],
  )?.[1];
  if (comment !== undefined) return comment;
  for (const [base] of found[1]!.matchAll(/\b[A-Z]\w+/g)) {
    const inherited = commentOf(source, base, option);
    if (inherited !== undefined) return inherited;
  }
  return undefined;
}

/** The description of an option, without its default, which has its own column. */
function meaningOf(source: string, table: string, option: string): string {
  const type = new RegExp(`${table}: OptionTable<(\\w+)`).exec(source)?.[1] ?? "";
  const text = (commentOf(source, type, option) ?? "").replaceAll(/\s*\n\s*\* ?/g, " ").trim();
  return text.replace(/ ?Default: .*?\.(?= |$)/, "").replaceAll("|", "\\|");
}

function shown(value: unknown): string {
  if (value === undefined) return "";
  if (value === null || value === "") return "none";
  if (value === Number.POSITIVE_INFINITY) return "no limit";
  if (typeof value === "number") return value.toLocaleString("en-US");
  if (typeof value === "object")
    return Object.keys(value as object).length === 0 ? "none" : `\`${JSON.stringify(value)}\``;
  return `\`${value}\``;
}

/** Port numbers are written without a thousands separator. */
function defaultOf(option: string, rule: Rule): string {
  return option === "port" && typeof rule.default === "number" ? String(rule.default) : shown(rule.default);
}

function limitsOf({ min, max }: Rule): string {
  if (max === undefined || max === Number.POSITIVE_INFINITY)
    return min === undefined || min <= 1 ? "" : ` At least ${shown(min)}.`;
  return ` From ${shown(min)} to ${shown(max)}.`;
}

function render(source: string, name: string, table: Readonly<Record<string, Rule>>): string {
  const rows = Object.entries(table).map(
    ([option, rule]) =>
      `| \`${option}\` | ${defaultOf(option, rule)} | ${meaningOf(source, name, option)}${limitsOf(rule)} |`,
  );
  return `\n| Option | Default | Description |\n| --- | --- | --- |\n${rows.join("\n")}\n\n`;
}

let outdated = 0;
for (const folder of packageFolders().values()) {
  const docs = join(root, folder, "docs");
  const pages = existsSync(docs) ? readdirSync(docs).filter((page) => page.endsWith(".md")) : [];
  for (const page of [join(root, folder, "README.md"), ...pages.map((file) => join(docs, file))]) {
    const text = existsSync(page) ? readFileSync(page, "utf8") : "";
    if (!text.includes("<!-- options: ")) continue;
    const renewed = await renewSections(text, "options", async (path) => {
      const file = join(root, folder, "src", dirname(path), "options.ts");
      const table = basename(path);
      const tables = await import(pathToFileURL(file).href);
      return render(readFileSync(file, "utf8"), table, tables[table]);
    });
    if (renewed === text) continue;
    if (process.argv.includes("--write")) writeFileSync(page, renewed);
    else console.error(`options: ${page} is out of date: node tools/ci/option-tables.ts --write`);
    outdated++;
  }
}
console.log(outdated > 0 ? `options: ${outdated} pages were out of date` : "options: ok");
process.exitCode = outdated > 0 && !process.argv.includes("--write") ? 1 : 0;
