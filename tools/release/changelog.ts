// How changesets writes CHANGELOG.md: the text of each changeset, without commit hashes or lists of updated dependencies.
import { posix } from "node:path";

export default {
  getReleaseLine: ({ summary }: { readonly summary: string }): string =>
    `- ${summary.trim().replaceAll(/\n(?=.)/g, "\n  ")}`,
  getDependencyReleaseLine: (): string => "",
};

const upgradeStep = /^- Upgrading: (.*(?:\n+ {2}.*)*)\n?/gm;

/**
 * Finishes the release that changesets has just added to the changelog in `folder`, a path from the root with slashes.
 * Entries that begin with "Upgrading:" come first, and links lead from `folder` instead of from `.changeset`.
 */
export function arrangeLatestRelease(changelog: string, folder: string): string {
  const [title, latest = "", ...earlier] = changelog.split(/^(?=## )/m);
  const steps = [...latest.matchAll(upgradeStep)].map(([, step]) => `- ${step}\n`).join("");
  const arranged = latest
    .replaceAll(upgradeStep, "")
    .replace("\n", () => (steps === "" ? "\n" : `\n\n### Upgrading\n\n${steps}`))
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
