// Runs one step, such as a check or a project's tests, and reports on it. A report is plain data, so that nx can cache it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Command, type Place, run } from "./command.ts";
import { type FailedFile, failedFiles, parseRecord } from "./record.ts";
import { Tally } from "./tally.ts";

export interface Timed {
  readonly name: string;
  readonly seconds: number;
}

export interface Report extends Timed {
  passed: number;
  failed: number;
  skipped: readonly string[];
  readonly output: readonly string[];
  /** The number of slow tests that a short run has left out. */
  readonly leftOut: number;
  readonly slowest: readonly Timed[];
  readonly failedFiles: readonly FailedFile[];
}

export const slowestOf = (all: readonly Timed[]): Timed[] =>
  all.toSorted((a, b) => b.seconds - a.seconds).slice(0, 10);

export async function attempt(name: string, command: Command, place: Place = {}): Promise<Report> {
  const tally = new Tally();
  const start = performance.now();
  // A command that counts no tests, or fails without a failed test, counts as one test.
  if ((await run(command, place, (line) => tally.read(line))) !== 0) tally.failed ||= 1;
  else if (tally.skipped.length === 0) tally.passed ||= 1;
  const seconds = (performance.now() - start) / 1_000;
  return { name, seconds, ...tally, leftOut: 0, slowest: [], failedFiles: [] };
}

/** Runs AVA with these arguments. */
export async function attemptTests(name: string, args: readonly string[], place: Place): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), "coterie-record-"));
  try {
    const record = join(folder, "record");
    writeFileSync(record, "");
    const env = { ...place.env, COTERIE_TEST_RECORD: record };
    const report = await attempt(name, ["ava", ...args], { ...place, env });
    const entries = parseRecord(readFileSync(record, "utf8"));
    const timed = entries.flatMap(({ title, seconds }) =>
      seconds === undefined ? [] : [{ name: `${name}: ${title}`, seconds }],
    );
    return {
      ...report,
      leftOut: entries.filter(({ event }) => event === "left out").length,
      slowest: slowestOf(timed),
      failedFiles: report.failed > 0 ? failedFiles(entries) : [],
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
