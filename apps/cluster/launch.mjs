// `npm start` and `npm run coterie`: installs missing packages, then runs the command line. This file is plain JavaScript, so
// that it runs on Node 20.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { packageFolders, root } from "../../tools/launch/projects.mjs";
import { findNode, generate, handOver, install } from "../../tools/launch/workspace.mjs";

const here = join(root, "apps/cluster");

/** Returns a bundle of today's sources, which starts faster than they do. If bundling fails, returns the sources. */
function program(/** @type {string} */ node) {
  const sources = join(here, "src/main.ts");
  const bundler = join(root, "tools/bundle/demo.ts");
  if (!existsSync(bundler)) return sources;
  const hash = createHash("sha256")
    .update(readFileSync(join(root, "pnpm-lock.yaml")))
    .update(readFileSync(bundler));
  const packages = [...packageFolders().values()].map((folder) => join(root, folder, "src"));
  for (const folder of [join(here, "src"), ...packages].filter((folder) => existsSync(folder)))
    for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
      const file = statSync(join(folder, name), { throwIfNoEntry: false });
      hash.update(`${folder} ${name} ${file?.size} ${file?.mtimeMs}\n`);
    }
  const bundle = join(here, "dist", hash.digest("hex").slice(0, 16), "main.js");
  if (!existsSync(bundle)) spawnSync(node, [bundler, dirname(bundle)], { stdio: "ignore" });
  return existsSync(bundle) ? bundle : sources;
}

const node = await findNode();
await install(node);
await generate(node);
const args = [
  "--conditions=@coterie/source",
  "--disable-warning=ExperimentalWarning",
  program(node),
  ...process.argv.slice(2),
];
handOver(node, args, process.env);
