// `npm start` and `npm run coterie`: installs missing packages, then runs the command line. This file is plain JavaScript, so
// that it runs on Node 20. Unlike tools/launch/run.mjs, it starts no package manager once the workspace is ready.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { packageFolders, projectFolders, root } from "../../tools/launch/projects.mjs";
import { findNode, generate, handOver, install } from "../../tools/launch/workspace.mjs";

const here = join(root, "apps/cluster");
const stamp = join(root, "node_modules/.coterie-ready");

/** A hash of everything that the installation and the generated code depend on. */
function fingerprint() {
  const hash = createHash("sha256").update(readFileSync(join(root, "pnpm-lock.yaml")));
  for (const folder of projectFolders())
    for (const inputs of [join(root, folder, "proto"), join(root, folder, "src/script")].filter(existsSync)) {
      hash.update(`${folder} ${existsSync(join(root, folder, "src/gen"))}`);
      for (const file of readdirSync(inputs).sort()) hash.update(readFileSync(join(inputs, file)));
    }
  return hash.digest("hex");
}

/** Installs packages and generates code if necessary, and returns the Node to use. */
async function prepare() {
  const [ready, known] = existsSync(stamp) ? readFileSync(stamp, "utf8").split("\n") : [];
  if (ready === fingerprint() && existsSync(known)) return known;
  const node = await findNode();
  await install(node, "installing packages; the first time takes about a minute");
  await generate(node, "generating code");
  writeFileSync(stamp, `${fingerprint()}\n${node}\n`);
  return node;
}

/** Returns a bundle of today's sources, which starts faster than they do. If bundling fails, returns the sources. */
function program(/** @type {string} */ node) {
  const sources = join(here, "src/main.ts");
  const bundler = join(root, "tools/bundle/demo.ts");
  if (!existsSync(bundler)) return sources;
  const hash = createHash("sha256").update(readFileSync(stamp)).update(readFileSync(bundler));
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

const node = await prepare();
const args = [
  "--conditions=@coterie/source",
  "--disable-warning=ExperimentalWarning",
  program(node),
  ...process.argv.slice(2),
];
// All nodes and commands load the same code, so they share a compile cache.
const cache = { NODE_COMPILE_CACHE: join(root, "node_modules/.cache/compiled") };
handOver(node, args, { ...cache, ...process.env });
