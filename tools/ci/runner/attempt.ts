// Runs one step, such as a check or a project's tests, and reports on it. A report is plain data, so that nx can cache it.
import { type Command, type Place, run } from "./command.ts";
import { type FailedFile, failedFiles } from "./failed-files.ts";
import { Tally } from "./tally.ts";

export interface Report {
  readonly name: string;
  readonly seconds: number;
  passed: number;
  failed: number;
  skipped: readonly string[];
  readonly output: readonly string[];
  readonly exitCode: number;
  readonly failedFiles: readonly FailedFile[];
  /** Whether this attempt has failed, even if a repeat has made up for it. */
  hasFailed?: boolean;
  /** What this attempt repeats. */
  readonly repeats?: string;
}

export async function attempt(name: string, command: Command, place: Place = {}): Promise<Report> {
  const tally = new Tally();
  const start = performance.now();
  const exitCode = await run(command, place, (line) => tally.read(line));
  // A command that counts no tests, or fails without a failed test, counts as one test.
  if (exitCode !== 0) tally.failed ||= 1;
  else if (tally.skipped.length === 0) tally.passed ||= 1;
  return { name, seconds: (performance.now() - start) / 1_000, ...tally, exitCode, failedFiles: [] };
}

/** Runs AVA. Of `args`, those that end in `.ts` are the test files. */
export async function attemptTests(name: string, args: readonly string[], place: Place): Promise<Report> {
  const report = await attempt(name, ["ava", ...args], place);
  const files = args.filter((arg) => arg.endsWith(".ts"));
  return report.failed > 0 ? { ...report, failedFiles: failedFiles(files, report.output) } : report;
}
