import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { marked } from "marked";
import { filesIn, withExtracted } from "./finish.ts";
import { isRelative } from "./links.ts";
import type { Manifest } from "./packages.ts";
import type { Repository } from "./repository.ts";

/** What a peer in another language needs. */
const wireFiles = [
  "docs/wire-format.md",
  "examples/python/peer.py",
  ...["link", "rpc", "publish", "pipeline", "stream"].map((name) => `proto/${name}.proto`),
];

/** Finds links with a real Markdown parser, so that it also finds any that `rewriteLinks` has missed. */
function targetsOf(markdown: string): string[] {
  const html = marked.parse(markdown, { async: false });
  return Array.from(html.matchAll(/<[a-z]+\b[^<>]*\b(?:href|src)="([^"]+)"/g), ([, target]) => target!);
}

/** Lists the missing documents and the broken links of a finished tarball. `root` has the repository's files. */
export function contentProblems(tarball: string, repository: Repository, root: string): Promise<string[]> {
  return withExtracted(tarball, async (folder) => {
    const packed = await filesIn(folder);
    const { name, version } = JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as Manifest;
    // A new package gets its changelog with its first version.
    const required = ["README.md", "LICENSE", ...(version === "0.0.0" ? [] : ["CHANGELOG.md"])];
    if (name === "@coterie/transport") required.push(...wireFiles);
    const problems = required.filter((path) => !packed.includes(path)).map((path) => `${path} is missing`);
    const bases = ["blob", "raw"].map((view) => `${repository.url}/${view}/${repository.commit}/`);
    for (const page of packed.filter((path) => path.endsWith(".md")))
      for (const target of targetsOf(await readFile(join(folder, page), "utf8"))) {
        const path = decodeURI(target.replace(/[#?].*/, ""));
        const base = bases.find((start) => path.startsWith(start));
        if (base !== undefined && !existsSync(join(root, path.slice(base.length))))
          problems.push(`${page}: ${path.slice(base.length)} is not in the repository`);
        if (!isRelative(target)) continue;
        const inPackage = posix.join(posix.dirname(page), path);
        if (page === "README.md") problems.push(`${page}: ${target} is relative, which does not work on npm`);
        else if (inPackage.startsWith("..") || !existsSync(join(folder, inPackage)))
          problems.push(`${page}: ${target} is not in the tarball`);
      }
    return problems;
  });
}
