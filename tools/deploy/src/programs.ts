import { type ExecFileOptions, execFile, spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { root } from "./files.ts";

/** .ci/install puts its programs from conda-forge into out/containers. Settings of the user's shell reach no program. */
export const env: NodeJS.ProcessEnv = {
  PATH: [join(root, "out/containers/bin"), process.env.PATH].join(delimiter),
};

/** Whether a program is installed, in a version whose help mentions `feature`. */
export const hasProgram = (name: string, feature: string): boolean =>
  spawnSync(name, ["--help"], { env, encoding: "utf8" }).stdout?.includes(feature) ?? false;

/** Runs a command to its end. If it fails, the error has its output. */
export const run = (
  [program, ...args]: readonly string[],
  options: ExecFileOptions = {},
): Promise<{ stdout: string; stderr: string }> =>
  promisify(execFile)(program!, args, { env, timeout: 25 * 60_000, ...options, encoding: "utf8" });
