import { existsSync, readFileSync, writeFileSync } from "node:fs";

/** The result for a package, as a row of the table in out/mutate/scores.md. */
export interface Score {
  readonly package: string;
  /** The pattern of the changed files. */
  readonly files: string;
  readonly mutants: number;
  readonly found: number;
}

const row = /^\| ([\w, -]+?) +\| `([^`]+)` +\| *(\d+) +\| *(\d+) +\| *\d+ +\|$/gm;

/** Adds a score to the table in a Markdown page, and replaces the earlier score for the same package and files. */
export function record(page: string, score: Score): void {
  const text = existsSync(page) ? readFileSync(page, "utf8") : "";
  const keyOf = (one: Score): string => `${one.package} ${one.files}`;
  const scores = new Map<string, Score>();
  for (const [, name, files, mutants, found] of text.matchAll(row)) {
    const one = { package: name!, files: files!, mutants: Number(mutants), found: Number(found) };
    scores.set(keyOf(one), one);
  }
  scores.set(keyOf(score), score);
  const rows = [...scores.keys()].sort().map((key) => {
    const { package: name, files, mutants, found } = scores.get(key)!;
    return `| ${name} | \`${files}\` | ${mutants} | ${found} | ${((100 * found) / mutants).toFixed(0)} |`;
  });
  const head = "| package | files | mutants | killed | % |\n| --- | --- | --: | --: | --: |\n";
  const [before] = text.split(/^\| package/m);
  writeFileSync(page, `${before}${head}${rows.join("\n")}\n`);
}
