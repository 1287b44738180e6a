// Runs checks and tests, repeats the failures that a busy machine can cause, and writes the closing lines.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Command, type Place, run } from "./command.ts";
import { type FailedFile, failedFiles } from "./record.ts";
import { Tally } from "./tally.ts";

export interface Rules {
  readonly mayRepeat: boolean;
  /** A skipped test for which this returns false counts as failed. */
  readonly maySkip: (test: string) => boolean;
}

interface Result {
  readonly name: string;
  readonly tally: Tally;
  readonly seconds: number;
}

/** AVA reads `*` and `!` in a title as a pattern. */
const matching = (title: string): string => `--match=${title.replace(/[\\*!]/g, "\\$&")}`;

async function attempt(name: string, command: Command, place: Place): Promise<Result> {
  const tally = new Tally();
  const start = performance.now();
  // A command that counts no tests, or fails without a failed test, counts as one test.
  if ((await run(command, place, (line) => tally.read(line))) !== 0) tally.failed ||= 1;
  else if (tally.skipped.length === 0) tally.passed ||= 1;
  return { name, tally, seconds: Math.round((performance.now() - start) / 1_000) };
}

const listOf = (what: string, items: readonly string[]): string[] => [
  `${items.length} ${what}${items.length > 0 ? ":" : ""}`,
  ...items.map((item) => `  ${item}`),
];

export class Results {
  readonly #rules: Rules;
  readonly #results: Result[] = [];
  /** The attempts that have failed, even if a repeat has passed. */
  readonly #failures: Result[] = [];
  readonly #waiting: (() => Promise<void>)[] = [];
  readonly #repeated: string[] = [];

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  get hasFailed(): boolean {
    return this.#results.some(({ tally }) => tally.failed > 0);
  }

  /** Runs a command that is never repeated. */
  async check(command: Command, place: Place = {}): Promise<void> {
    await this.#run(command.slice(0, 5).join(" "), command, place);
  }

  /** Runs a command that uses real processes. `narrow` finds the arguments that select what has failed in its output. */
  async realCheck(
    name: string,
    command: Command,
    place: Place,
    narrow: (output: string) => readonly string[] = () => [],
  ): Promise<void> {
    let output = "";
    const print = (line: string): void => {
      output += `${line}\n`;
      (place.print ?? console.log)(line);
    };
    const { tally } = await this.#run(name, command, { ...place, print });
    if (tally.failed === 0 || !this.#rules.mayRepeat) return;
    this.#waiting.push(async () => {
      const selection = narrow(output);
      tally.passed = tally.failed = 0;
      await this.#repeat(name, [[name, ...selection].join(" ")], [...command, ...selection], place);
    });
  }

  /** Runs AVA. Of `args`, those that end in `.ts` are the test files. */
  async tests(name: string, args: readonly string[], place: Place): Promise<void> {
    if (!this.#rules.mayRepeat) return void (await this.#run(name, ["ava", ...args], place));
    const folder = mkdtempSync(join(tmpdir(), "coterie-record-"));
    try {
      const record = join(folder, "record");
      writeFileSync(record, "");
      const env = { ...place.env, COTERIE_TEST_RECORD: record };
      const first = await this.#run(name, ["ava", ...args], { ...place, env });
      const files = first.tally.failed > 0 ? failedFiles(readFileSync(record, "utf8")) : [];
      const flags = args.filter((arg) => !arg.endsWith(".ts"));
      if (files.length > 0) this.#waiting.push(() => this.#repeatTests(first, files, flags, place));
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  /** Runs the repeats that are due, one at a time. Call it when nothing else runs. */
  async repeatFailures(): Promise<void> {
    for (const repeat of this.#waiting.splice(0)) await repeat();
  }

  /** The text ends with `N passed, N failed`. */
  summary(): { readonly text: string; readonly hasPassed: boolean } {
    const sum = (key: "passed" | "failed"): number =>
      this.#results.reduce((n, { tally }) => n + tally[key], 0);
    const skipped = this.#results.flatMap(({ tally }) => tally.skipped).sort();
    const unlisted = skipped.filter((test) => !this.#rules.maySkip(test));
    const [passed, failed] = [sum("passed"), sum("failed") + unlisted.length];
    const slowest = this.#results.toSorted((a, b) => b.seconds - a.seconds).slice(0, 20);
    const lines = [
      `\nThe slowest steps: ${slowest.map(({ name, seconds }) => `${name} ${seconds} s`).join(", ")}\n`,
      ...this.#failures.map(
        ({ name, tally }) =>
          `${name} failed${tally.failed > 0 ? "" : " at first"}:\n${tally.lines.join("\n")}\n`,
      ),
      ...listOf("skipped", skipped),
      ...unlisted.map((test) => `Failed, because tools/ci/runner/skips.ts does not list this skip: ${test}`),
      ...listOf("repeated", this.#repeated),
      `${passed} passed, ${failed} failed`,
    ];
    return { text: lines.join("\n"), hasPassed: failed === 0 && passed > 0 };
  }

  async #run(name: string, command: Command, place: Place): Promise<Result> {
    const result = await attempt(name, command, place);
    this.#results.push(result);
    if (result.tally.failed > 0) this.#failures.push(result);
    return result;
  }

  async #repeat(name: string, items: readonly string[], command: Command, place: Place): Promise<void> {
    const { tally } = await this.#run(`the repeat of ${name}`, command, place);
    // A repeat that only skips proves nothing. The first attempt has listed the other skips.
    if (tally.passed === 0) tally.failed ||= 1;
    tally.skipped.length = 0;
    for (const item of items)
      this.#repeated.push(`${item} (the repeat ${tally.failed > 0 ? "failed" : "passed"})`);
  }

  async #repeatTests(
    { name, tally }: Result,
    files: readonly FailedFile[],
    flags: readonly string[],
    place: Place,
  ): Promise<void> {
    tally.failed = files.reduce((n, { final }) => n + final, 0);
    for (const { file, repeat, passed } of files) {
      const where = `${name}: ${file}`;
      if (repeat === "file") {
        tally.passed -= passed;
        await this.#repeat(where, [where], ["ava", file, ...flags], place);
      } else if (repeat.length > 0) {
        const items = repeat.map((title) => `${where}: ${title}`);
        await this.#repeat(where, items, ["ava", file, ...flags, ...repeat.map(matching)], place);
      }
    }
  }
}
