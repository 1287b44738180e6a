// Runs `buf breaking` on all .proto files against those of the last release. The repository stores these as an image of buf, so the
// check also works in a shallow clone.
//
//   node tools/ci/protos.ts
//   node tools/ci/protos.ts --write CHECKOUT     after a release, with a checkout of it
import { spawnSync } from "node:child_process";
import { globSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { root } from "../launch/projects.mjs";

const released = join(root, "tools/release/protos.binpb");
const bufScript = fileURLToPath(import.meta.resolve("@bufbuild/buf/bin/buf"));
/** The exit code with which buf reports its findings. */
const hasFindings = 100;

function buf(cwd: string, config: object, ...args: string[]): { status: number | null; output: string } {
  const configuration = JSON.stringify({ version: "v2", ...config });
  const { status, stdout, stderr, error } = spawnSync(
    process.execPath,
    [bufScript, ...args, "--config", configuration],
    { cwd, encoding: "utf8" },
  );
  if (error) throw error;
  return { status, output: stdout + stderr };
}

/** Compiles the `proto` folders of all projects into one image. */
export function writeImage(workspace: string, image: string, ...flags: string[]): void {
  const folders = globSync("{apps/*,packages/*/*}/proto", { cwd: workspace });
  const modules = folders.sort().map((path) => ({ path }));
  const { status, output } = buf(workspace, { modules }, "build", "--output", image, ...flags);
  if (status !== 0) throw new Error(`buf cannot compile the .proto files of ${workspace}:\n${output}`);
}

/** Returns one line for each change that the nodes or the data of the image's release would misread. */
export function breakingChanges(workspace: string, image: string): string[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), "coterie-protos-"));
  const current = join(folder.path, "current.binpb");
  writeImage(workspace, current);
  // WIRE alone ignores names, so it would miss two fields of one type that swap their numbers.
  const rules = { breaking: { use: ["WIRE_JSON"] } };
  const { status, output } = buf(folder.path, rules, "breaking", current, "--against", image);
  if (status !== 0 && status !== hasFindings) throw new Error(`buf has failed:\n${output}`);
  return status === 0 ? [] : output.trim().split("\n");
}

if (import.meta.main) {
  const { write } = parseArgs({ options: { write: { type: "string" } } }).values;
  if (write) writeImage(resolve(write), released, "--exclude-source-info");
  const changes = breakingChanges(root, released);
  for (const change of changes) console.error(`protos: ${change}`);
  console.log(
    changes.length > 0
      ? "protos: keep the number, name and type of a released field, and reserve the number and name of a deleted one"
      : "protos: ok",
  );
  process.exitCode = changes.length > 0 ? 1 : 0;
}
