import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** Returns the path of a program, or undefined. Debian installs servers in a folder that is not on every user's PATH. */
export function findProgram(name: string): string | undefined {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"];
  return folders.map((folder) => join(folder, name)).find((file) => existsSync(file));
}
