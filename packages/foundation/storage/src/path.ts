import { InvalidPathError } from "./errors.ts";

/** Returns the path. Throws `InvalidPathError` unless it leads to a file or folder inside the disk; `""` is the root. */
export function checkPath(path: string): string {
  if (path === "") return path;
  const bad = (name: string): boolean => name === "" || name === "." || name === "..";
  if (path.includes("\\") || path.includes("\0") || path.split("/").some(bad))
    throw new InvalidPathError(path);
  return path;
}

/** The folder that contains the path; `""` for the root folder. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

export function inside(folder: string, name: string): string {
  return folder === "" ? name : `${folder}/${name}`;
}
