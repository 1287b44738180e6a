// Finds in the output of AVA the test files that have failed.
import { dirname, relative } from "node:path";
import { cutMark } from "./tally.ts";

export interface FailedFile {
  /** Undefined for failures that name no file. */
  readonly file: string | undefined;
  readonly passed: number;
  readonly failed: number;
}

/** A busy machine cannot fail such a file. */
export const isSimulation = (file: string): boolean => /\.simulation\.(test|cases)\.ts$/.test(file);

const result = /^\s*(?:✔|✘ \[[^\]]+\]:) (.*)/;
/** After a timeout, further lines name the files. */
const failure =
  /^\s*(?:✘ (?!Timed out while)|(?:Uncaught exception|Unhandled rejection|\d+ tests were pending) in |Failed to exit when)/;

/** The text that AVA puts before the titles of each file, longest first: the path below the folder that all files share. */
function prefixesOf(files: readonly string[]): (readonly [prefix: string, file: string])[] {
  let shared = dirname(files[0]!);
  while (files.some((file) => relative(shared, file).startsWith(".."))) shared = dirname(shared);
  const prefixOf = (file: string): string =>
    relative(shared, file)
      .replace(/test-(?=[^\\/]*$)|(\.test)?\.ts$/g, "")
      .replace(/[\\/]|$/g, " › ");
  return files.map((file) => [prefixOf(file), file] as const).sort(([a], [b]) => b.length - a.length);
}

/** Returns no file if the output was cut, or lacks the rule before the summary, because it may then miss failures. */
export function failedFiles(files: readonly string[], output: readonly string[]): FailedFile[] {
  if (files.length === 0 || !output.includes("  ─") || output[0] === cutMark) return [];
  const prefixes = prefixesOf(files);
  const fileOf = (line: string): string | undefined => {
    if (files.length === 1) return files[0];
    const title = result.exec(line)?.[1];
    if (title !== undefined) return prefixes.find(([prefix]) => title.startsWith(prefix))?.[1];
    return files.find((file) => line.split(/[ ,]/).includes(file));
  };
  const lines = output.filter((line) => result.test(line) || failure.test(line));
  return [...Map.groupBy(lines, fileOf)]
    .map(([file, own]) => {
      const failed = own.filter((line) => failure.test(line)).length;
      return { file, passed: own.length - failed, failed };
    })
    .filter(({ failed }) => failed > 0);
}
