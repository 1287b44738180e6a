// How changesets writes CHANGELOG.md: the text of each changeset, without commit hashes or lists of updated dependencies.
import { posix } from "node:path";

/** A paragraph that begins with one of these and a colon starts an entry under that heading. The headings have this order. */
const marks: readonly string[] = ["Data safety", "Upgrading"];

const beforeMark = new RegExp(`\\n{2,}(?=(?:${marks.join("|")}): )`);

export default {
  getReleaseLine: ({ summary }: { readonly summary: string }): string =>
    summary
      .trim()
      .split(beforeMark)
      .map((entry) => `- ${entry.replaceAll(/\n(?=.)/g, "\n  ")}`)
      .join("\n"),
  getDependencyReleaseLine: (): string => "",
};

const entriesWith = (mark: string): RegExp => new RegExp(`^- ${mark}: (.*(?:\\n+ {2}.*)*)\\n?`, "gm");

/** Skips the markup of a link or of bold text, but leaves code as it is. */
const capitalized = (text: string): string => text.replace(/^[[*]*[a-z]/, (start) => start.toUpperCase());

function sectionOf(mark: string, release: string): string {
  const entries = [...release.matchAll(entriesWith(mark))].map(([, text]) => `- ${capitalized(text!)}\n`);
  return entries.length === 0 ? "" : `\n### ${mark}\n\n${entries.join("")}`;
}

/**
 * Finishes the release that changesets has just added to the changelog in `folder`, a path from the root with slashes.
 * Entries with a mark come first, and links lead from `folder` instead of from `.changeset`.
 */
export function arrangeLatestRelease(changelog: string, folder: string): string {
  const [title, latest = "", ...earlier] = changelog.split(/^(?=## )/m);
  const sections = marks.map((mark) => sectionOf(mark, latest)).join("");
  const arranged = marks
    .reduce((rest, mark) => rest.replaceAll(entriesWith(mark), ""), latest)
    .replace("\n", () => `\n${sections}`)
    .replace("### Major Changes", latest.startsWith("## 1.0.0\n") ? "### First release" : "### Major changes")
    .replace("### Minor Changes", "### New")
    .replace("### Patch Changes", "### Fixes and improvements")
    .replaceAll(/### .*\n+(?=###|$)/g, "")
    .replace(
      "No changes in this release.",
      "This release only updates the dependencies on other Coterie packages.",
    )
    .replaceAll(/(?<=\]\()\.\.\/([^)#]+)/g, (_, path: string) => posix.relative(folder, path));
  return [title, arranged, ...earlier].join("");
}
