// The oldest Node.js that the packages support. As a program, this file installs it from npm.
//
//   node tools/e2e/doc-examples/src/oldest-node.ts
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { oldestNode } from "../../../release/packages.ts";
import { runtimeNamed } from "../../platforms/src/runtimes.ts";
import { root } from "./blocks.ts";

const runtime = runtimeNamed(`node${oldestNode}`);
const folder = join(root, "out/oldest-node");

export const oldestNodePath: string = runtime.command(join(folder, "node_modules"))[0];

if (import.meta.main && !existsSync(oldestNodePath)) {
  const flags = [
    "--ignore-scripts",
    "--no-package-lock-only",
    "--no-bin-links",
    "--no-audit",
    "--no-fund",
    "--prefer-offline",
  ];
  execFileSync("npm", ["install", "--prefix", folder, ...flags, runtime.dependency!.join("@")], {
    stdio: "inherit",
    timeout: 120_000,
  });
}
