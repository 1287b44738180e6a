import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { aborted } from "../../terminal.ts";

/** The time that a program gets to end after its lock is lost. */
const graceMs = 5_000;
const recheckMs = 50;

interface Process {
  readonly pid: number;
  readonly parent: number;
  /** Differs for a later process with the same `pid`. */
  readonly key: string;
}

/** The processes that still run. Empty without the `/proc` of Linux. */
function processes(): Process[] {
  const names = existsSync("/proc/self/stat") ? readdirSync("/proc") : [];
  return names.flatMap((name) => {
    try {
      const fields = readFileSync(`/proc/${Number(name)}/stat`, "latin1")
        .replace(/^.*\) /s, "")
        .split(" ");
      return fields[0] === "Z"
        ? []
        : { pid: Number(name), parent: Number(fields[1]), key: `${name}/${fields[19]}` };
    } catch {
      return [];
    }
  });
}

/** Those of `known` that still run, and all processes below them. */
function withDescendants(known: readonly Process[]): Process[] {
  const all = processes();
  const found = new Set(all.filter(({ key }) => known.some((one) => one.key === key)));
  for (const { pid } of found) for (const one of all) if (one.parent === pid) found.add(one);
  return [...found];
}

function signalAll(all: readonly Process[], signal: NodeJS.Signals): void {
  for (const { pid } of all)
    try {
      process.kill(pid, signal);
    } catch {
      // The process has just ended, or belongs to another user.
    }
}

/**
 * Runs the program of `lock`, and resolves with its exit code as a shell reports it. Either signal stops the program. A shell ends
 * without its running command, so this also stops what the program leaves behind. A process group would be simpler, but would
 * take the terminal from the program.
 */
export async function runLocked(
  [file = "", ...args]: readonly string[],
  token: number,
  interrupt: AbortSignal,
  lost: AbortSignal,
): Promise<number> {
  const over = AbortSignal.any([interrupt, lost]);
  if (over.aborted) return 128 + constants.signals.SIGTERM;
  const env = { ...process.env, COTERIE_FENCING_TOKEN: String(token) };
  const child = spawn(file, args, { stdio: "inherit", env });
  let tree: Process[] = [];
  const stop = (): void => {
    tree = withDescendants(processes().filter(({ pid }) => pid === child.pid));
    child.kill();
  };
  const kill = (): void => {
    if (!over.aborted) stop();
    signalAll(withDescendants(tree), "SIGKILL");
    child.kill("SIGKILL");
  };
  const done = new AbortController();
  over.addEventListener("abort", stop, { signal: done.signal });
  aborted(lost)
    .then(() => sleep(graceMs, undefined, { signal: done.signal }))
    .then(kill, () => {});
  process.on("exit", kill);
  try {
    const [code, signal] = (await once(child, "close")) as [number | null, NodeJS.Signals];
    if (tree.length > 0) signalAll(withDescendants(tree), "SIGTERM");
    for (; tree.length > 0; tree = withDescendants(tree)) await sleep(recheckMs);
    return code ?? 128 + constants.signals[signal];
  } finally {
    done.abort();
    process.off("exit", kill);
  }
}
