// Runs the steps of one task, and repeats the failures that a busy machine can cause.
import { attempt, attemptTests, type Report } from "./attempt.ts";
import type { Command, Place } from "./command.ts";
import { isSimulation } from "./failed-files.ts";

export interface Rules {
  readonly mayRepeat: boolean;
  readonly print: (line: string) => void;
}

export class Steps {
  readonly reports: Report[] = [];
  readonly #rules: Rules;

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  /** Runs a command that is never repeated. */
  async check(name: string, command: Command, place: Place = {}): Promise<void> {
    this.#add(await attempt(name, command, this.#printing(place)));
  }

  /** Runs a command that uses real processes. `narrow` finds the arguments that select what has failed in its output. */
  async realCheck(
    name: string,
    command: Command,
    place: Place,
    narrow: (output: string) => readonly string[] = () => [],
  ): Promise<void> {
    const first = this.#add(await attempt(name, command, this.#printing(place)));
    if (first.failed === 0 || !this.#rules.mayRepeat) return;
    const selection = narrow(first.output.join("\n"));
    first.passed = first.failed = 0;
    await this.#repeat([name, ...selection].join(" "), [...command, ...selection], place);
  }

  /** Runs AVA, and then each failed file once more, unless it is a simulation. Of `args`, those that end in `.ts` are the files. */
  async tests(name: string, args: readonly string[], place: Place): Promise<void> {
    const first = this.#add(await attemptTests(name, args, this.#printing(place)));
    if (!this.#rules.mayRepeat || first.failedFiles.length === 0) return;
    const flags = args.filter((arg) => !arg.endsWith(".ts"));
    first.failed = 0;
    for (const { file, passed, failed } of first.failedFiles)
      if (file === undefined || isSimulation(file)) first.failed += failed;
      else {
        first.passed -= passed;
        await this.#repeat(`${name}: ${file}`, ["ava", file, ...flags], place);
      }
  }

  async #repeat(name: string, command: Command, place: Place): Promise<void> {
    const report = await attempt(`the repeat of ${name}`, command, this.#printing(place));
    // A repeat that only skips proves nothing. The first attempt has listed the other skips.
    if (report.passed === 0) report.failed ||= 1;
    this.#add({ ...report, skipped: [], repeats: name });
  }

  #printing(place: Place): Place {
    return { ...place, onLine: this.#rules.print };
  }

  #add(report: Report): Report {
    const { name, passed, failed, skipped, seconds } = report;
    report.hasFailed = failed > 0;
    this.reports.push(report);
    const counts = Object.entries({ passed, failed, skipped: skipped.length })
      .filter(([, count]) => count > 0)
      .map(([what, count]) => `${count} ${what}`);
    this.#rules.print(`${failed > 0 ? "✘" : "✔"} ${name}: ${counts.join(", ")} (${Math.round(seconds)} s)`);
    return report;
  }
}
