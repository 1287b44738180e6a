// Builds and runs the projects of the guides against the packed tarballs. README.md describes the arguments.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../../launch/projects.mjs";
import { run } from "../../../release/command.ts";
import { checks } from "./checks.ts";
import { Project } from "./project.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { packages: { type: "string" }, folder: { type: "string" } },
});
const names = positionals.length > 0 ? positionals : Object.keys(checks);
for (const name of names)
  if (!Object.hasOwn(checks, name))
    throw new Error(`No project is named ${name}: choose from ${Object.keys(checks)}.`);
// The projects must not reach a cluster that this shell names.
for (const name of Object.keys(process.env)) if (name.startsWith("COTERIE_")) delete process.env[name];

const folder = resolve(root, values.folder ?? (await mkdtemp(join(tmpdir(), "coterie-frameworks-"))));
try {
  const tarballs = resolve(root, values.packages ?? join(folder, "packages"));
  if (values.packages === undefined)
    await run("node", ["tools/release/tarballs.ts", tarballs], { cwd: root, timeoutMs: 1_800_000 });
  for (const name of names) {
    await using project = new Project(join(folder, name), tarballs);
    try {
      await project.install(name, checks[name]!.installs);
      await checks[name]!.run(project);
      console.log(`frameworks: ${name} ok`);
    } catch (error) {
      console.error(`frameworks: ${name} FAILED\n${project.output.slice(-10_000)}\n`, error);
      process.exitCode = 1;
    }
  }
} finally {
  if (values.folder === undefined) await rm(folder, { recursive: true, force: true });
}
