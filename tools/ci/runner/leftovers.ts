// Ends processes that tests have left running. They would keep the test runner's pipes open, and the run would never end.
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";

const name = "COTERIE_TEST_RUN";
const run: string = randomUUID();

/** An environment variable that all processes of this run inherit. */
export const mark: NodeJS.ProcessEnv = { [name]: run };

const read = (pid: string, file: string): string => readFileSync(`/proc/${pid}/${file}`, "utf8");

function isMarked(pid: string): boolean {
  try {
    return read(pid, "environ").split("\0").includes(`${name}=${run}`);
  } catch {
    return false;
  }
}

function isOrphan(pid: string): boolean {
  const parent = /^PPid:\t(\d+)$/m.exec(read(pid, "status"))?.[1] ?? "1";
  return Number(parent) !== process.pid && !isMarked(parent);
}

/**
 * Kills the orphaned processes of this run, or with `all` every process of the run. Returns their command lines. Only works on
 * Linux, where /proc shows the environment of each process.
 */
export function endLeftovers({ all }: { readonly all: boolean }): readonly string[] {
  if (process.platform !== "linux") return [];
  const ended: string[] = [];
  for (const pid of readdirSync("/proc").filter((entry) => /^\d+$/.test(entry) && isMarked(entry))) {
    try {
      if (!all && !isOrphan(pid)) continue;
      const command = read(pid, "cmdline").replaceAll("\0", " ").trim();
      process.kill(Number(pid), "SIGKILL");
      ended.push(command);
    } catch {
      // The process has ended by itself.
    }
  }
  return ended;
}
