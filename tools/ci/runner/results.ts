// Prints each step's result, repeats the failures that a busy machine can cause, and writes the closing lines.
import { attempt, attemptTests, type Report } from "./attempt.ts";
import type { Command, Place } from "./command.ts";
import { isSimulation } from "./failed-files.ts";
import { needOf } from "./skips.ts";
import { isPassOrSkip } from "./tally.ts";

export interface Rules {
  readonly mayRepeat: boolean;
  /** A skipped test for which this returns false counts as failed. */
  readonly maySkip: (test: string) => boolean;
  /** Whether to print all output of each step, and not only its failures. */
  readonly isVerbose: boolean;
  readonly print: (text: string) => void;
}

const listOf = (heading: string, items: readonly string[]): string[] => [
  `${heading}${items.length > 0 ? ":" : ""}`,
  ...items.map((item) => `  ${item}`),
];

export class Results {
  readonly #rules: Rules;
  readonly #reports: Report[] = [];
  /** The attempts that have failed, even if a repeat has passed. */
  readonly #failures: Report[] = [];
  readonly #waiting: (() => Promise<void>)[] = [];
  readonly #repeated: string[] = [];
  #cached = 0;

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  get hasFailed(): boolean {
    return this.#reports.some(({ failed }) => failed > 0);
  }

  add(report: Report, isCached: boolean = false): Report {
    const { name, passed, failed, skipped, seconds, output } = report;
    this.#reports.push(report);
    if (failed > 0) this.#failures.push(report);
    if (isCached) this.#cached++;
    const counts = Object.entries({ passed, failed, skipped: skipped.length })
      .filter(([, count]) => count > 0)
      .map(([what, count]) => `${count} ${what}`);
    const time = isCached ? "cached" : `${Math.round(seconds)} s`;
    if (this.#rules.isVerbose) for (const line of output) this.#rules.print(`${name}: ${line}`);
    this.#rules.print(`${failed > 0 ? "✘" : "✔"} ${name}: ${counts.join(", ")} (${time})`);
    // The closing lines have the details.
    for (const line of output) if (failed > 0 && /^\s*✘/.test(line)) this.#rules.print(line);
    return report;
  }

  /** Runs a command that is never repeated. */
  async check(name: string, command: Command, place: Place = {}): Promise<void> {
    this.add(await attempt(name, command, place));
  }

  /** Runs a command that uses real processes. `narrow` finds the arguments that select what has failed in its output. */
  async realCheck(
    name: string,
    command: Command,
    place: Place,
    narrow: (output: string) => readonly string[] = () => [],
  ): Promise<void> {
    const first = this.add(await attempt(name, command, place));
    if (first.failed === 0 || !this.#rules.mayRepeat) return;
    this.#waiting.push(async () => {
      const selection = narrow(first.output.join("\n"));
      first.passed = first.failed = 0;
      await this.#repeat([name, ...selection].join(" "), [...command, ...selection], place);
    });
  }

  /** Runs AVA. Of `args`, those that end in `.ts` are the test files. */
  async tests(name: string, args: readonly string[], place: Place): Promise<void> {
    const flags = args.filter((arg) => !arg.endsWith(".ts"));
    this.planRepeats(this.add(await attemptTests(name, args, place)), flags, place);
  }

  /** Lets `repeatFailures` run each failed file of a report once more, with these flags for AVA, unless it is a simulation. */
  planRepeats(first: Report, flags: readonly string[], place: Place): void {
    if (!this.#rules.mayRepeat || first.failedFiles.length === 0) return;
    this.#waiting.push(async () => {
      first.failed = 0;
      for (const { file, passed, failed } of first.failedFiles)
        if (file === undefined || isSimulation(file)) first.failed += failed;
        else {
          first.passed -= passed;
          await this.#repeat(`${first.name}: ${file}`, ["ava", file, ...flags], place);
        }
    });
  }

  /** Runs the repeats that are due, one at a time. Call it when nothing else runs. */
  async repeatFailures(): Promise<void> {
    for (const repeat of this.#waiting.splice(0)) await repeat();
  }

  /** The text ends with `N passed, N failed`. `leftOut` says what this run has not tried. */
  summary(leftOut: readonly string[] = []): { readonly text: string; readonly hasPassed: boolean } {
    const reports = this.#reports;
    const sum = (key: "passed" | "failed"): number => reports.reduce((n, one) => n + one[key], 0);
    const skipped = reports.flatMap(({ name, skipped }) => skipped.map((title) => `${name}: ${title}`));
    const unlisted = skipped.filter((test) => !this.#rules.maySkip(test));
    const [passed, failed] = [sum("passed"), sum("failed") + unlisted.length];
    const skips = [...Map.groupBy(skipped, needOf)]
      .sort(([, a], [, b]) => b.length - a.length)
      .flatMap(([need, tests]) => (need === undefined ? tests : [`${tests.length} without ${need}`]));
    const lines = [
      "",
      ...this.#failures.flatMap(({ name, failed, output }) => [
        `${name} failed${failed > 0 ? "" : " at first"}:`,
        ...output.filter((line) => !isPassOrSkip(line)),
        "",
      ]),
      this.#cached > 0 &&
        `${this.#cached} of ${reports.length} steps were cached. To run them again, add --skip-nx-cache.`,
      ...leftOut,
      ...listOf(`${skipped.length} skipped`, skips),
      ...unlisted.map((test) => `Failed, because tools/ci/runner/skips.ts does not list this skip: ${test}`),
      ...listOf(`${this.#repeated.length} repeated`, this.#repeated),
      `${passed} passed, ${failed} failed`,
    ];
    return { text: lines.filter((line) => line !== false).join("\n"), hasPassed: failed === 0 && passed > 0 };
  }

  async #repeat(name: string, command: Command, place: Place): Promise<void> {
    const report = await attempt(`the repeat of ${name}`, command, place);
    // A repeat that only skips proves nothing. The first attempt has listed the other skips.
    if (report.passed === 0) report.failed ||= 1;
    this.add({ ...report, skipped: [] });
    this.#repeated.push(`${name} (the repeat ${report.failed > 0 ? "failed" : "passed"})`);
  }
}
