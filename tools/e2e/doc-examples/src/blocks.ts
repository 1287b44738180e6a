// Reads the code blocks of Markdown pages. README.md describes the words after a fence's language.
import { globSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";

/** The root of the repository. */
export const root: string = resolve(import.meta.dirname, "../../../..");

export interface Block {
  /** The line of the opening fence. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
  readonly continued: boolean;
  readonly fixture: string | undefined;
  readonly file: string | undefined;
  readonly test: string | undefined;
  /** Words after the language that have no meaning. */
  readonly unknown: readonly string[];
}

const fenced = /^( *)(`{3,})(.*)\n([\s\S]*?)^\1\2[ \t]*$/gm;

export function parseBlocks(markdown: string): Block[] {
  const text = markdown.replaceAll("\r\n", "\n");
  return Array.from(text.matchAll(fenced), (match) => {
    const [language = "", ...words] = match[3]!.trim().split(/\s+/);
    const value = (name: string): string | undefined =>
      words.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);
    return {
      line: text.slice(0, match.index).split("\n").length,
      language,
      code: match[4]!.replaceAll(new RegExp(`^${match[1]}`, "gm"), ""),
      continued: words.includes("continued"),
      fixture: value("with"),
      file: value("file"),
      test: value("test"),
      unknown: words.filter((word) => !/^(continued|(with|file|test)=.+)$/.test(word)),
    };
  });
}

/** The blocks of a page, in any language. `page` is relative to the repository's root. */
export function blocksOf(page: string): Block[] {
  return parseBlocks(readFileSync(join(root, page), "utf8"));
}

/** The Markdown pages at or below `paths`, by default all. Paths are relative to the repository's root. */
export function pagesIn(paths: readonly string[] = ["."]): string[] {
  const exclude = (path: string): boolean => /(^|[\\/])(node_modules|dist|out|out-tsc)$/.test(path);
  return paths
    .flatMap((path) =>
      statSync(join(root, path)).isFile() ? [path] : globSync(`${path}/**/*.md`, { cwd: root, exclude }),
    )
    .map((page) => page.replaceAll("\\", "/"))
    .sort();
}
