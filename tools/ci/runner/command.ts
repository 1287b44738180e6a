import { createInterface } from "node:readline";
import { spawn } from "cross-spawn";
import { endLeftovers, mark } from "./leftovers.ts";

export type Command = readonly [program: string, ...args: string[]];

export interface Place {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** A run without output for this long is stuck. It must be longer than the time limit of a test (`ava.config.js`). */
  readonly silenceMs?: number;
  readonly onLine?: (line: string) => void;
}

/** Passes each line of the command's output to `read`. Resolves with the exit code. */
export function run(
  [command, ...args]: Command,
  { cwd, env, silenceMs = 6 * 60_000, onLine }: Place,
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
      read(`Was stuck, and has been killed: ${ended}`);
  }, silenceMs);
  const take = (line: string): void => {
    silences = 0;
    silence.refresh();
    onLine?.(line);
    read(line);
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
