// The table of the packages' versions has a row for each package, and a column for each Coterie release, newest first.
import type { Manifest } from "./packages.ts";

export const versionsPage = "docs/releases/versions.md";

const table = /(?:^\|.*\n)+/m;

const cellsOf = (line: string): string[] =>
  line
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());

/** Adds the column of the release to which `manifests` belong. A page that has this column stays as it is. */
export function withRelease(page: string, manifests: readonly Manifest[]): string {
  const versions = new Map(manifests.map(({ name, version }) => [name, version]));
  const release = versions.get("coterie")!;
  const lines = table.exec(page)?.[0].trimEnd().split("\n");
  if (lines === undefined) throw new Error(`${versionsPage} has no table. Restore it from Git.`);
  const [[title = "", ...releases] = [], , ...rows] = lines.map(cellsOf);
  if (releases.includes(release)) return page;

  const earlier = new Map(rows.map(([name = "", ...cells]) => [name, cells]));
  const names = [...new Set([...earlier.keys(), ...versions.keys()])].filter((name) => name !== "coterie");
  const header = [title, release, ...releases];
  const renewed = [
    header,
    header.map(() => "---"),
    ...names
      .sort()
      .map((name) => [name, versions.get(name) ?? "", ...(earlier.get(name) ?? releases.map(() => ""))]),
  ];
  return page.replace(table, () => renewed.map((cells) => `| ${cells.join(" | ")} |\n`).join(""));
}
