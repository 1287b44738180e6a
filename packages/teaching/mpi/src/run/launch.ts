import { type ChildProcess, fork } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { guarded, systemClock } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { startWatchdog } from "./watchdog.ts";

export interface Program {
  readonly size: number;
  readonly file: string;
  readonly args: readonly string[];
}

/** The environment variables of each process. */
export const environment = {
  rank: "COTERIE_MPI_RANK",
  size: "COTERIE_MPI_SIZE",
  /** The path to listen at. */
  path: "COTERIE_MPI_PATH",
} as const;

/**
 * By default, glibc returns freed memory to the system. Getting new memory pages for each long message takes longer than
 * copying the message. Variables set by the user take precedence.
 */
const memory = {
  MALLOC_MMAP_THRESHOLD_: String(2 ** 30),
  MALLOC_TRIM_THRESHOLD_: String(2 ** 30),
  MALLOC_TOP_PAD_: String(2 ** 26),
};

/** How long a process may take to handle SIGTERM. A process that computes does not run its handler. */
const killAfterMs = 3_000;

/** The message with which a process reports its address. The process then receives the addresses of all processes. */
export interface Listening {
  readonly listensAt: string;
}
export interface Addresses {
  /** Empty for a process that has ended without listening. */
  readonly addresses: readonly string[];
}

/**
 * Starts the processes of a program on this machine and connects them. If a process fails, all others are killed. Resolves with
 * the exit code of the first process that failed, or 0.
 */
export async function launch(
  { size, file, args }: Program,
  signal?: AbortSignal,
  onFailure?: (rank: number, how: string) => void,
): Promise<number> {
  const directory = await mkdtemp(join(folderOfSockets(), "coterie-mpi-"));
  const watchdog = startWatchdog(directory, killAfterMs);
  const children = Array.from({ length: size }, (_, rank) =>
    fork(file, args, {
      env: {
        ...memory,
        ...process.env,
        [environment.rank]: String(rank),
        [environment.size]: String(size),
        [environment.path]: socketPath(directory, rank),
      },
    }),
  );
  const running = new Set(children.flatMap(({ pid }) => pid ?? []));
  watchdog.watch([...running]);
  let cancelKill: Cancel | undefined;
  const endAll = (): void => {
    for (const child of children) child.kill();
    const clock = systemClock();
    cancelKill ??= clock.wake(clock.now() + killAfterMs, () => {
      for (const child of children) child.kill("SIGKILL");
    });
  };
  signal?.addEventListener("abort", endAll, { once: true });
  introduce(children);
  let failure = 0;
  const ends = children.map(
    (child, rank) =>
      new Promise<void>((resolve) => {
        child.once("error", () => resolve());
        child.once("exit", (code, by) => {
          // The system may give this id to another process.
          running.delete(child.pid!);
          watchdog.watch([...running]);
          if (failure === 0 && (code !== 0 || by)) {
            failure = code ?? 128 + constants.signals[by!];
            if (!signal?.aborted)
              guarded("The function given as onFailure", () => onFailure?.(rank, by ?? `exit code ${code}`));
            endAll();
          }
          resolve();
        });
      }),
  );
  try {
    await Promise.all(ends);
  } finally {
    watchdog[Symbol.dispose]();
    cancelKill?.();
    signal?.removeEventListener("abort", endAll);
    await rm(directory, { recursive: true, force: true });
  }
  return failure;
}

/** Socket paths are limited to about a hundred characters. */
function folderOfSockets(): string {
  const usual = tmpdir();
  return usual.length > 64 && process.platform !== "win32" ? "/tmp" : usual;
}

function socketPath(directory: string, rank: number): string {
  const inFolder = join(directory, `${rank}.socket`);
  return process.platform === "win32" ? `\\\\.\\pipe\\${basename(directory)}-${rank}` : inFolder;
}

/** Sends all addresses to each process once all are listening or have ended. */
function introduce(children: readonly ChildProcess[]): void {
  const addresses: string[] = [];
  let known = 0;
  const learn = (rank: number, address: unknown): void => {
    if (typeof address !== "string" || addresses[rank] !== undefined) return;
    addresses[rank] = address;
    if (++known < children.length) return;
    // The callback ignores the error for a process that has just ended.
    for (const child of children)
      if (child.connected) child.send({ addresses } satisfies Addresses, () => {});
  };
  for (const [rank, child] of children.entries()) {
    child.on("message", (message) => learn(rank, (message as Partial<Listening>).listensAt));
    child.once("exit", () => learn(rank, ""));
  }
}
