// Planted bugs that a package's own tests must find, for code that no simulation covers.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { packagePath, root } from "../../launch/projects.mjs";

/** A change in one place of a package's source, and the test file that must then fail. */
export interface TestedBug {
  readonly name: string;
  readonly what: string;
  /** The file to change, relative to the package's folder. */
  readonly file: string;
  /** A text that occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** The test file, relative to the package's folder. */
  readonly test: string;
}

/** The result for one bug: the first failed test, or undefined when all tests passed. */
export interface Verdict {
  readonly failed: string | undefined;
  /** Whether the time ran out before the tests ended. */
  readonly isStopped: boolean;
}

/** The planted bugs in a package's `test/planted.ts`; empty without this file. */
export async function testedBugs(name: string): Promise<readonly TestedBug[]> {
  const file = packagePath(name, "test/planted.ts");
  if (!existsSync(file)) return [];
  return ((await import(pathToFileURL(file).href)) as { readonly planted: readonly TestedBug[] }).planted;
}

/** Runs a bug's test file with the planted bug. Throws when the tests cannot run. */
export async function tryBug(name: string, bug: TestedBug, timeoutMs: number): Promise<Verdict> {
  const folder = packagePath(name);
  const file = join(folder, bug.file);
  const child = spawn(
    process.execPath,
    [join(root, "node_modules/ava/entrypoints/cli.js"), bug.test, "--timeout=60s", "--fail-fast"],
    {
      cwd: folder,
      timeout: Math.ceil(Math.min(timeoutMs, 2 ** 31 - 1)),
      // AVA ends its workers on this signal.
      killSignal: "SIGINT",
      stdio: ["ignore", "pipe", "pipe"],
      env: {
        ...process.env,
        FORCE_COLOR: "0",
        EVERY_PLACE: "1",
        NODE_OPTIONS: `--conditions=@coterie/source --import=${pathToFileURL(join(import.meta.dirname, "plant-in-tests.ts")).href}`,
        COTERIE_PLANT: JSON.stringify({ ...bug, file, withinSeeds: 0 }),
      },
    },
  );
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-200_000);
    });
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on("error", reject).on("close", resolve);
  });
  const said = stripVTControlCharacters(output);
  if (code === 0 || child.killed) return { failed: undefined, isStopped: child.killed };
  const failed = /✘ \[fail\]: (.*)|(Timed out) while running tests/.exec(said);
  if (failed === null) throw new Error(`${bug.test} cannot run with ${bug.name}:\n${said.slice(-2_000)}`);
  return { failed: failed[1] ?? failed[2]!, isStopped: false };
}
