import { createInterface } from "node:readline";
import { spawn } from "cross-spawn";
import { endLeftovers, mark } from "./leftovers.ts";

export type Command = readonly [program: string, ...args: string[]];

export interface Place {
  readonly cwd?: string;
  /** Printed before each line, like the project's name in the output of nx. */
  readonly prefix?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** A run without output for this long is stuck. It must be longer than the time limit of a test (`ava.config.js`). */
  readonly silenceMs?: number;
  readonly print?: (line: string) => void;
}

/** Prints each line of the command's output and passes it to `read`. Resolves with the exit code. */
export function run(
  [command, ...args]: Command,
  { cwd, prefix = "", env, silenceMs = 6 * 60_000, print = console.log }: Place,
  read: (line: string) => void,
): Promise<number> {
  const child = spawn(command, args, {
    ...(cwd === undefined ? {} : { cwd }),
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...mark, NX_DAEMON: "false", FORCE_COLOR: "0", ...env },
  });
  // If the run is stuck, ends the processes that tests have left running. If it is stuck again, ends all processes.
  let silences = 0;
  const silence = setInterval(() => {
    for (const ended of endLeftovers({ all: ++silences > 1 }))
      console.log(`Was stuck, and has been killed: ${ended}`);
  }, silenceMs);
  const take = (line: string): void => {
    silences = 0;
    silence.refresh();
    print(`${prefix}${line}`);
    read(`${prefix}${line}`);
  };
  for (const input of [child.stdout!, child.stderr!]) createInterface({ input }).on("line", take);
  return new Promise((resolve) => {
    child.on("error", (error) => {
      clearInterval(silence);
      take(`${command}: ${error.message}`);
      resolve(1);
    });
    child.on("close", (code) => {
      clearInterval(silence);
      resolve(code ?? 1);
    });
  });
}
