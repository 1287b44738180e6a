// Decides from the record of a run of AVA which failures get a second attempt.

/** One line of the record. A file that has begun but not ended has crashed, hung, or failed in a hook. */
export interface Entry {
  readonly file: string;
  readonly event: "began" | "real" | "passed" | "failed" | "left out" | "ended";
  readonly title: string;
  /** The share of its file's time that a passed or failed test has taken. */
  readonly seconds?: number | undefined;
}

export interface FailedFile {
  readonly file: string;
  /** The titles of the tests to repeat, or "file" if the failure belongs to no test. */
  readonly repeat: readonly string[] | "file";
  /** The number of failures that get no second attempt. */
  readonly final: number;
  readonly passed: number;
}

function judge(file: string, entries: readonly Entry[]): FailedFile {
  const titles = (event: Entry["event"]): string[] =>
    entries.filter((entry) => entry.event === event).map(({ title }) => title);
  const [real, failed, passed] = [titles("real"), titles("failed"), titles("passed").length];
  const repeat = failed.filter((title) => real.includes(title));
  const final = failed.length - repeat.length;
  if (titles("ended").length > 0) return { file, repeat, final, passed };
  // Any test may have caused this failure. A repeat of only the real ones would hide the stray rejection of a pure one.
  if (real.length > 0 && final === 0) return { file, repeat: "file", final, passed };
  return { file, repeat: [], final: failed.length + 1, passed };
}

export const parseRecord = (record: string): Entry[] =>
  record
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));

export function failedFiles(entries: readonly Entry[]): FailedFile[] {
  return [...Map.groupBy(entries, ({ file }) => file)]
    .map(([file, own]) => judge(file, own))
    .filter(({ repeat, final }) => final > 0 || repeat === "file" || repeat.length > 0);
}
