import { stripVTControlCharacters } from "node:util";

const linesMax = 200;
const failures =
  /(?:^|\s)(\d+) (?:tests? (?:failed|remained pending after a timeout)|(?:uncaught exception|unhandled rejection)s?)$/;

/** Counts the results in the output of AVA. Other programs report a skip as `Skipped: REASON`. */
export class Tally {
  passed = 0;
  failed = 0;
  /** The tests that cannot run on this machine, as `project: title`. */
  readonly skipped: string[] = [];
  /** The last lines without the passed tests. They are repeated at the end if a test has failed. */
  readonly lines: string[] = [];

  read(text: string): void {
    const line = stripVTControlCharacters(text).trimEnd();
    // AVA prints the number of passed tests only if none has failed.
    if (line.includes(" ✔ ")) return void this.passed++;
    if (this.lines.push(line) > linesMax) this.lines.shift();
    const skip = /^(\S*)\s+(?:- \[skip\]|Skipped:) (.*)$/.exec(line);
    if (skip) return void this.skipped.push(`${skip[1]} ${skip[2]}`.trim());
    const found = failures.exec(line);
    if (found) this.failed += Number(found[1]);
  }
}
