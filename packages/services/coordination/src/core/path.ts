import { limits } from "./limits.ts";

const badPart = /\/(?:\.{0,2})(?:\/|$)/;

/** Describes what is wrong with a path; undefined if it is valid. For example, `/` and `/config/web` are valid. */
export function pathFault(path: unknown): string | undefined {
  if (typeof path !== "string" || !path.startsWith("/")) return "must be a string that begins with /";
  if (path.length > limits.pathLengthMax) return `must have at most ${limits.pathLengthMax} characters`;
  if (!path.isWellFormed()) return "must be well-formed Unicode";
  return path === "/" || !badPart.test(path) ? undefined : "must not have an empty part, . or ..";
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** These paths and all their parent folders. */
export function withFolders(paths: readonly string[]): ReadonlySet<string> {
  const all = new Set<string>();
  for (const path of paths) for (let at = path; !all.has(at); at = parentOf(at)) all.add(at);
  return all;
}

/** Whether the path is the folder itself or a descendant. */
export function isWithin(folder: string, path: string): boolean {
  return folder === "/" || path === folder || path.startsWith(`${folder}/`);
}
