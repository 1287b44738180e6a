import { readFileSync } from "node:fs";

let isForAll: boolean | undefined;

/**
 * The mode of a new folder. The umask decides about the group, through which users and containers share a folder. Other users
 * get no rights, unless the umask lets them even write, which is no system's default.
 */
export function folderMode(): number {
  try {
    // `process.umask()` clears the mask for a moment, while other threads may create files.
    isForAll ??= /^Umask:\s*\d+0$/m.test(readFileSync("/proc/self/status", "latin1"));
  } catch {
    isForAll = false;
  }
  return isForAll ? 0o777 : 0o770;
}

/** The mode of a new file. */
export function fileMode(): number {
  return folderMode() & 0o664;
}
