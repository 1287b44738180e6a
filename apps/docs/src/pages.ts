// The pages of the site: the repository's Markdown, the API reference, and lists that lead to the pages of all packages.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { groups, type Package, pageFiles, read } from "./repository.ts";

export interface Page {
  /** The path in the repository. Relative links start there, so generated pages have one too. */
  readonly file: string;
  /** The page's address, without the base path and the final slash. */
  readonly slug: string;
  readonly title: string;
  readonly markdown: string;
}

export const homeFile = "apps/docs/home.md";

const groupFolder = `^packages/(${groups.join("|")})/`;

/** `packages/protocols/raft/docs/options.md` becomes `packages/raft/options`: a package keeps its address in any group. */
export function slugOf(file: string): string {
  if (file === homeFile) return "index";
  return file
    .replace(new RegExp(`${groupFolder}README.md$`), "groups/$1")
    .replace(new RegExp(groupFolder), "packages/")
    .replace(/(^|\/)docs\/(?!README\.md$)/, "$1")
    .replace(/(\/README)?\.md$/, "")
    .replace("@coterie/", "")
    .toLowerCase();
}

const titleLine = /^# (.+)$/m;
const noTitle = (file: string): string => `${file} has no title. Begin it with a line "# Title".`;

export function pageOf(file: string, markdown: string): Page {
  const heading = titleLine.exec(markdown)?.[1];
  if (heading === undefined) throw new Error(noTitle(file));
  const title = heading.replaceAll(/\[(.*?)\]\(.*?\)/g, "$1").replaceAll(/[`\\]/g, "");
  return { file, slug: slugOf(file), title, markdown };
}

/** The pages of the repository. A file without a title, such as a private note, is left out and passed to `onFault`. */
export function writtenPages(
  onFault: (fault: string) => void = () => {},
  files: readonly string[] = pageFiles(),
): Page[] {
  return files.flatMap((file) => {
    const markdown = read(file);
    if (titleLine.test(markdown)) return [pageOf(file, markdown)];
    onFault(noTitle(file));
    return [];
  });
}

/** Removes the sections that only repeat a signature or a base type, the rules between sections, and the dashes in empty cells. */
function withoutRepetitions(markdown: string): string {
  return markdown
    .replaceAll(/^#+ Parameters\n\n\| Parameter \| Type \|\n(?:\|.*\n)+\n?/gm, "")
    .replaceAll(/^#+ Type Parameters\n\n\| Type Parameter \|\n(?:\|.*\n)+\n?/gm, "")
    .replaceAll(/^#+ Returns\n\n.+\n(?=\n[#*]|\n?(?![\s\S]))\n?/gm, "")
    .replaceAll(/^#+ (Overrides|Inherited from|Implementation of)\n\n.+\n\n?/gm, "")
    .replaceAll(/^#+ Constructor\n\n/gm, "")
    .replaceAll(/^\*\*\*\n/gm, "")
    .replaceAll(/ - \|$/gm, " |");
}

/** The pages that api.ts has written to `folder`. */
export function apiPages(folder: string): Page[] {
  return globSync("@coterie/**/*.md", { cwd: folder })
    .sort()
    .map((file) =>
      pageOf(
        `api/${file.replaceAll("\\", "/")}`,
        withoutRepetitions(readFileSync(join(folder, file), "utf8")),
      ),
    );
}

export const apiSlugOf = (entry: string): string => `api/${entry.replace("@coterie/", "")}`;

/** Lists of the API pages, the internals and the changelogs of all packages. */
export function listPages(packages: readonly Package[], pages: readonly Page[]): Page[] {
  const bySlug = new Map(pages.map((page) => [page.slug, page]));
  const link = (text: string, slug: string): string[] => {
    const page = bySlug.get(slug);
    return page ? [`[${text}](/${page.file})`] : [];
  };
  const list = (file: string, start: string, linksOf: (one: Package) => string[]): Page => {
    const rows = packages.flatMap((one) =>
      linksOf(one).length > 0 ? [`| ${linksOf(one).join("<br>")} | ${one.description} |`] : [],
    );
    return pageOf(file, [start, "", "| Package | Description |", "| --- | --- |", ...rows].join("\n"));
  };
  return [
    list(
      "api/README.md",
      "# API reference\n\nThese pages are generated from the TypeScript types. Each entry point for users has its own page. The [version policy](/docs/operations/upgrades.md#version-policy) explains the others.",
      ({ entries }) => entries.flatMap(({ name }) => link(name, apiSlugOf(name))),
    ),
    list(
      "internals.md",
      "# Package internals\n\nThese pages explain the algorithm of each package and how its source is organized.",
      ({ name, folder }) => link(name, `packages/${folder}/internals`),
    ),
    list(
      "changelogs.md",
      "# Changelogs\n\nEach package has its own version and its own changelog.",
      ({ name, folder }) => link(name, `packages/${folder}/changelog`),
    ),
  ];
}
