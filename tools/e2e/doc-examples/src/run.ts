import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { root } from "./blocks.ts";
import type { Program } from "./programs.ts";

export interface Project extends AsyncDisposable {
  readonly folder: string;
}

/** Creates a temporary project with `files`, in which all packages and the examples' libraries are installed. */
export async function createProject(files: Iterable<readonly [string, string]>): Promise<Project> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-example-"));
  await symlink(join(import.meta.dirname, "../node_modules"), join(folder, "node_modules"), "junction");
  for (const [name, text] of [["package.json", '{ "type": "module" }'] as const, ...files]) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  return { folder, [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true, maxRetries: 5 }) };
}

export interface RunOptions {
  /** Import the packages' sources instead of their builds. This is slower, but needs no build. */
  readonly source?: boolean;
  readonly timeoutMs?: number;
}

const comparable = (text: string): string => text.replaceAll(/[\s"'`]/g, "");

/** Strips the main file's types as Node would. Otherwise each process would load the type stripper for this one file. */
function stripped({ main, files }: Program): Pick<Program, "main" | "files"> {
  if (!main.endsWith(".ts")) return { main, files };
  const name = `${main}.js`;
  return { main: name, files: new Map(files).set(name, stripTypeScriptTypes(files.get(main)!)) };
}

/** Runs a program in an empty folder. Rejects if it fails, does not end, or does not print what its comments say. */
export async function runProgram(
  program: Program,
  { source = false, timeoutMs = 120_000 }: RunOptions = {},
): Promise<void> {
  const { main, files } = stripped(program);
  await using project = await createProject(files);
  const args = [
    ...(source ? ["--conditions=@coterie/source"] : []),
    join(import.meta.dirname, "child.ts"),
    join(project.folder, main),
    ...(program.fixture === undefined ? [] : [program.fixture]),
  ];
  const env = { NODE_COMPILE_CACHE: join(root, "node_modules/.cache/compiled") };
  await runNode(process.execPath, args, { cwd: project.folder, env, output: program.output, timeoutMs });
}

interface NodeRun extends Pick<Program, "output"> {
  readonly cwd: string;
  /** Changes to the environment of this process. */
  readonly env: NodeJS.ProcessEnv;
  readonly timeoutMs: number;
}

/** Rejects if the process fails, does not end, or does not print each text of `output`. */
export async function runNode(
  node: string,
  args: readonly string[],
  { cwd, env, output, timeoutMs }: NodeRun,
): Promise<void> {
  const { stdout } = await promisify(execFile)(node, args, {
    cwd,
    env: { ...process.env, FORCE_COLOR: "0", ...env },
    timeout: timeoutMs,
    killSignal: "SIGKILL",
  }).catch((error: { killed: boolean; stdout: string; stderr: string }) => {
    throw new Error(`${error.killed ? "did not end" : "failed"}:\n${error.stdout}${error.stderr}`);
  });
  const missing = output.filter((text) => !comparable(stdout).includes(comparable(text)));
  if (missing.length > 0) throw new Error(`did not print ${missing.join(" and ")}, but:\n${stdout}`);
}
