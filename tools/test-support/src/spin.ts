// Runs Spin on a specification: an exhaustive search, or the replay of recorded runs. The specification includes steps.pml.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";

/** Whether Spin and the C compiler are installed. */
export const hasSpin: boolean =
  spawnSync("spin", ["-V"]).status === 0 && spawnSync("gcc", ["--version"]).status === 0;

/** Values for the preprocessor. */
export type Defines = Readonly<Record<string, number | string>>;

/** A step that the real code took: its name in the specification, and its arguments. */
export type Step = readonly [name: string, ...args: number[]];

const argumentsMax = 11;

/** A specification, compiled in a temporary folder. */
export class Verifier implements Disposable {
  readonly #folder: string = mkdtempSync(join(tmpdir(), "coterie-spin-"));

  /** Every NO_... switch that `defines` does not name is off. `isLong`: worth the time that the optimizer takes. */
  constructor(file: string, defines: Defines, isLong = false) {
    try {
      for (const name of readdirSync(dirname(file)).filter((one) => one.endsWith(".pml")))
        copyFileSync(join(dirname(file), name), join(this.#folder, name));
      copyFileSync(join(import.meta.dirname, "steps.pml"), join(this.#folder, "steps.pml"));
      const switches = (readFileSync(file, "utf8").match(/\bNO_[A-Z_]+/g) ?? []).map((name) => [name, 0]);
      const all = Object.entries({ ...Object.fromEntries(switches), ...defines });
      const lines = [
        ...all.map(([name, value]) => `#define ${name} ${value}`),
        `#include "${basename(file)}"`,
      ];
      writeFileSync(join(this.#folder, "main.pml"), `${lines.join("\n")}\n`);
      this.#run("spin", ["-o2", "-a", "main.pml"]);
      const mode = ["-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DMEMLIM=4096", "-DVECTORSZ=16384"];
      this.#run("gcc", [isLong ? "-O1" : "-O0", "-w", ...mode, "-o", "pan", "pan.c"]);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Visits every state, or stops at the first violated assertion. Throws if the search is incomplete. */
  search(): { readonly states: number; readonly violated: string | undefined } {
    const output = this.#run("./pan", ["-E", "-n", "-m100000", "-w22"]);
    const violated = violationIn(output);
    if (violated === undefined && /not completed|depth too small|out of memory/i.test(output))
      throw new Error(`The search is incomplete:\n${output}`);
    return { states: Number(/(\S+) states, stored/.exec(output)![1]), violated };
  }

  /**
   * Replays a run. `kinds` has the names of the steps in the order of their numbers. Describes the first step that the
   * specification does not allow, if there is one.
   */
  replay(kinds: readonly string[], steps: readonly Step[]): string | undefined {
    const lines = steps.map(([name, ...args]) =>
      [kinds.indexOf(name) + 1, ...args, ...Array(argumentsMax - args.length).fill(0)].join(" "),
    );
    const output = this.#run("./pan", ["-n", "-m10", "-w10"], lines.join("\n"));
    const taken = output.split("@step").length - 1;
    const violated = violationIn(output);
    if (violated === undefined && (taken !== steps.length || !output.includes("@end")))
      throw new Error(
        `The replay has ended after ${taken} of ${steps.length} steps:\n${output.slice(-2_000)}`,
      );
    const latest = steps.slice(Math.max(0, taken - 12), taken).map(([name, ...args]) => `${name}(${args})`);
    return violated && `${violated} is false at step ${taken}, ${latest.pop()}, after ${latest.join(" ")}`;
  }

  #run(command: string, args: readonly string[], input = ""): string {
    const how = { cwd: this.#folder, input, encoding: "utf8", maxBuffer: 2 ** 26, timeout: 900_000 } as const;
    const { status, stdout, stderr, error } = spawnSync(command, args, how);
    if (status !== 0) throw new Error(`${command} has failed:\n${stdout}${stderr}`, { cause: error });
    return stdout;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** The name of the violated assertion. Throws on Spin's other errors, which are faults of the specification. */
function violationIn(output: string): string | undefined {
  if (/errors: 0\b/.test(output)) return undefined;
  const name = /assertion violated (\w+) /.exec(output)?.[1];
  if (name === undefined) throw new Error(`Spin has failed:\n${output.slice(-2_000)}`);
  return name;
}
