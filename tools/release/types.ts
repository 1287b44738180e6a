import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { packagePath } from "../launch/projects.mjs";
import { run } from "./command.ts";

/** The extension of the program, and the compiler's options. */
type Setting = readonly [extension: string, module: string, resolution: string];

const modern: readonly Setting[] = [
  ["mts", "nodenext", "nodenext"],
  ["cts", "nodenext", "nodenext"],
  ["ts", "esnext", "bundler"],
];
/** These settings cannot import an ES module, so they work only with the client. */
const older: readonly Setting[] = [
  ["cts", "node16", "node16"],
  ["ts", "commonjs", "node10"],
];

/** Compiles a program that uses the package `name`, which is installed in `folder`. It does not use `skipLibCheck`. */
export async function tryTypes(name: string, folder: string): Promise<void> {
  const options = ["--no-audit", "--no-fund", "--prefer-offline"];
  await run("npm", ["install", "typescript@5.9", "@types/node@26", ...options], { cwd: folder });
  const program = await readFile(packagePath("client", "test/services.types.ts"), "utf8");
  for (const [extension, module, resolution] of name === "@coterie/client" ? [...modern, ...older] : modern) {
    const file = `services.${extension}`;
    await writeFile(join(folder, file), program.replace("@coterie/client", name));
    const flags = `--noEmit --strict --types node --target es2022 --module ${module} --moduleResolution ${resolution}`;
    await run("node", ["node_modules/typescript/bin/tsc", ...flags.split(" "), file], { cwd: folder });
  }
}
