// Checks that the relative links in documents lead to existing files and headings, and that the npm scripts and packages
// which documents name exist.
//
//   node tools/ci/links.ts [PATH...]
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { packageFolders, root } from "../launch/projects.mjs";
import { documentPaths, pathsToCheck, sourceFiles } from "./source-files.ts";

const fenced = /^ *```[\s\S]*?^ *```/gm;
const link = /\]\((?![a-z]+:)([^)\s#]*)(?:#([^)\s]+))?\)/g;

/** The anchors of a page, as GitHub derives them from its headings. */
export function anchorsOf(markdown: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading] of markdown.replaceAll(fenced, "").matchAll(/^#+ +(.+?)\s*$/gm)) {
    const slug = heading!
      .replaceAll(/\]\([^)]*\)/g, "")
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-");
    let unique = slug;
    for (let i = 1; anchors.has(unique); i++) unique = `${slug}-${i}`;
    anchors.add(unique);
  }
  for (const [, id] of markdown.matchAll(/<a (?:id|name)="([^"]+)"/g)) anchors.add(id!);
  return anchors;
}

/** Describes each link of a page that leads to no file or no heading. */
export function brokenLinks(file: string): string[] {
  const prose = readFileSync(file, "utf8").replaceAll(fenced, "");
  return Array.from(prose.matchAll(link)).flatMap(([, path, anchor]) => {
    const target = path === "" ? file : join(dirname(file), path!);
    if (!existsSync(target)) return [`${path} does not exist`];
    const page = statSync(target).isDirectory() ? join(target, "README.md") : target;
    if (anchor === undefined || !page.endsWith(".md")) return [];
    const isFound = existsSync(page) && anchorsOf(readFileSync(page, "utf8")).has(anchor);
    return isFound ? [] : [`${path}#${anchor}: there is no such heading`];
  });
}

/** Scripts that a guide runs in the reader's own project. */
const readersScripts = ["dev", "build"];

export function unknownNames(file: string): string[] {
  const text = readFileSync(file, "utf8");
  const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const named = (pattern: RegExp, from: string): string[] => Array.from(from.matchAll(pattern), (m) => m[1]!);
  return [
    ...named(/npm run (?:--silent )?([a-z][\w:-]*\w)/g, text)
      .filter((name) => !(name in scripts) && !readersScripts.includes(name))
      .map((name) => `package.json has no script ${name}`),
    ...named(/(npm install .*)/g, text)
      .flatMap((line) => named(/@coterie\/([a-z-]+)/g, line))
      .filter((name) => !packageFolders().has(name))
      .map((name) => `there is no package @coterie/${name}`),
    ...named(/\b(?:npx|pnpx|bunx|dlx|npm (?:exec|x))(?: -\S+)* (coterie-[\w-]+)/g, text).map(
      (name) => `${name} is a program, so this command would fetch a stranger's package: write @coterie/NAME`,
    ),
  ];
}

if (import.meta.main) {
  let count = 0;
  for (const path of pathsToCheck([...documentPaths, "tools"]))
    for (const file of sourceFiles(path, /\.md$/))
      for (const fault of [...brokenLinks(file), ...unknownNames(file)]) {
        console.error(`links: ${relative(root, file)}: ${fault}`);
        count++;
      }
  console.log(count > 0 ? `links: ${count} are broken` : "links: ok");
  process.exitCode = count > 0 ? 1 : 0;
}
