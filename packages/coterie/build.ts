// For each public entry of each published package, writes a module that re-exports the entry: `coterie/raft` and `@coterie/raft` are
// the same module. Also compiles the command line from apps/cluster.
import { execSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { commandStart } from "../../tools/bundle/command.ts";
import { isInternal, root } from "../../tools/launch/projects.mjs";
import { publishedPackages } from "../../tools/release/packages.ts";

const dist = join(import.meta.dirname, "dist");
const scope = "@coterie/";

rmSync(dist, { recursive: true, force: true });
for (const { manifest } of await publishedPackages(root)) {
  if (!manifest.name.startsWith(scope)) continue;
  for (const entry of Object.keys(manifest.exports ?? {})) {
    if (entry === "./package.json" || isInternal(entry)) continue;
    const from = manifest.name + entry.slice(1);
    const file = join(dist, from.slice(scope.length));
    mkdirSync(dirname(file), { recursive: true });
    for (const extension of ["js", "d.ts"])
      writeFileSync(`${file}.${extension}`, `export * from ${JSON.stringify(from)};\n`);
  }
}

execSync("tsc -p tsconfig.cli.json", { cwd: import.meta.dirname, stdio: "inherit" });
const page = join(root, "apps/cluster/src/lab/page");
for (const name of readdirSync(page, { recursive: true, encoding: "utf8" }))
  if (/\.(css|html|svg)$/.test(name)) cpSync(join(page, name), join(dist, "cli/lab/page", name));
// The workspace's `#!` line runs the TypeScript sources. The package's `#!` line must run the compiled files.
const main = join(dist, "cli/main.js");
const program = readFileSync(main, "utf8").replace(/^#!.*/, "");
writeFileSync(join(dist, "cli/main.program.js"), program);
writeFileSync(main, commandStart('await import("./main.program.js");'));
chmodSync(main, 0o755);
