import { stripVTControlCharacters } from "node:util";

const linesMax = 50_000;
export const cutMark = "(earlier lines are left out)";
const failures =
  /(?:^|\s)(\d+) (?:tests? (?:failed|remained pending after a timeout)|lifecycle functions? failed|(?:uncaught exception|unhandled rejection)s?)$/;
const skip = /^\s*(?:- \[skip\]|Skipped:) (.*)$/;

export const isPassOrSkip = (line: string): boolean => line.includes(" ✔ ") || skip.test(line);

/** Counts the results in the output of AVA. Other programs report a skip as `Skipped: WHAT [needs PROGRAM]`. */
export class Tally {
  passed = 0;
  failed = 0;
  /** The titles of the tests that cannot run on this machine. */
  readonly skipped: string[] = [];
  readonly output: string[] = [];

  read(text: string): void {
    const line = stripVTControlCharacters(text).trimEnd();
    if (this.output.push(line) > linesMax) this.output.splice(0, linesMax / 2, cutMark);
    // AVA prints the number of passed tests only if none has failed.
    if (line.includes(" ✔ ")) this.passed++;
    else if (skip.test(line)) this.skipped.push(skip.exec(line)![1]!);
    else this.failed += Number(failures.exec(line)?.[1] ?? 0);
  }
}
