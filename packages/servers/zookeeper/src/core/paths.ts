import { code, KeeperException } from "./codes.ts";

// biome-ignore lint/suspicious/noControlCharactersInRegex: ZooKeeper rejects these characters.
const invalid = /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;

/** Matches a path component that is empty, `.` or `..`. */
const noPart = /\/\.{0,2}(?:\/|$)/;

/** Throws if the path is invalid. */
export function checkPath(path: string): void {
  if (path !== "/" && (!path.startsWith("/") || invalid.test(path) || noPart.test(path)))
    throw new KeeperException(code.badArguments);
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
