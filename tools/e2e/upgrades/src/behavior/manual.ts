import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const pages = ["README.md", "docs/**/*.md", "packages/*/*/README.md", "packages/*/*/docs/**/*.md"];

/** Reads the pages for users. The pages on upgrades, and the release pages of 1.x, describe other releases. */
export function readManual(checkout: string): string[] {
  return globSync(pages, { cwd: checkout })
    .filter(
      (path) =>
        path !== join("docs", "operations", "upgrades.md") && dirname(path) !== join("docs", "releases"),
    )
    .map((path) => readFileSync(join(checkout, path), "utf8"));
}

/** Removes the targets of links, and the marks for code and bold text. */
const plain = (markdown: string): string =>
  markdown
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/`|\*\*/g, "")
    .replace(/ +/g, " ");

/** Whether a page has the quotation as whole sentences. A fragment could match anywhere, or leave out a condition. */
export function hasSentence(manual: readonly string[], quotation: string): boolean {
  const text = plain(quotation).trim();
  if (!/ .*[.:]$/.test(text)) return false;
  const sentence = new RegExp(`(^ ?(- |> )?|[.?!|] )${RegExp.escape(text)}( |$)`, "m");
  return manual.some((page) => sentence.test(plain(page)));
}
