import { accessSync, constants } from "node:fs";
import { delimiter, resolve } from "node:path";

/** A scenario cannot run because a product is not installed. */
export class MissingProductError extends Error {
  constructor(name: string, install: string) {
    super(`${name} is not installed. To install it: ${install}`);
  }
}

/** Returns every executable file of this name on PATH, and then in the other folders. */
export function findPrograms(name: string, otherFolders: readonly string[] = []): string[] {
  return [...(process.env.PATH ?? "").split(delimiter), ...otherFolders]
    .map((folder) => resolve(folder, name))
    .filter((file) => {
      try {
        accessSync(file, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

export function requireProgram(name: string, install: string, otherFolders: readonly string[] = []): string {
  const [file] = findPrograms(name, otherFolders);
  if (file === undefined) throw new MissingProductError(name, install);
  return file;
}

export const fromCondaForge = (packages: string): string =>
  `micromamba create -p DIR -c conda-forge ${packages}, and put DIR/bin first in PATH`;

/** The first version number in a program's output. */
export const versionIn = (text: string): string => /\d+(?:\.\d+)+/.exec(text)?.[0] ?? text.trim();
