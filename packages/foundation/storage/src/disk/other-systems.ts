// Covers the differences between the file systems of Linux and those of macOS and Windows.
import { sep } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { FileSystem } from "./threads/file-system.ts";

/** How long a call waits for another handle to be closed. */
const waitMsMax = 5_000;
const pauseMsMax = 100;
const inUse: readonly (string | undefined)[] = ["EPERM", "EACCES", "EBUSY"];

/**
 * Windows refuses to replace a file while it is open, and some programs, such as virus scanners, also prevent its removal. These
 * handles are closed soon, and the failed call has changed nothing, so it is repeated.
 */
export async function onceUnused(change: () => Promise<void>): Promise<void> {
  for (let waitedMs = 0; ;) {
    try {
      return await change();
    } catch (error) {
      const isInUse = process.platform === "win32" && inUse.includes((error as NodeJS.ErrnoException).code);
      if (!isInUse || waitedMs >= waitMsMax) throw error;
    }
    const pauseMs = Math.min(waitedMs + 1, pauseMsMax);
    await sleep(pauseMs);
    waitedMs += pauseMs;
  }
}

/**
 * Throws if `path` leads to an existing file or folder whose name differs in case. macOS and Windows ignore case by default, so
 * the groups `orders` and `Orders` would otherwise write to one journal. `at` is the absolute form of `path`.
 */
export async function checkCase(system: FileSystem, path: string, at: string): Promise<void> {
  if (process.platform === "linux" || path === "") return;
  const real = await system.call("realpath", at).catch(() => "");
  const stored = real.slice(-path.length).replaceAll(sep, "/");
  if (stored !== path && stored.toLowerCase() === path.toLowerCase())
    throw new Error(
      `this file system ignores case, and ${stored} exists already. Choose a name that differs in more than case`,
    );
}
