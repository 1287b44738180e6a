// npm, pnpm and Yarn run this when they install this repository from git. It builds all packages into `dist`, in a copy of the
// repository, because the user's package manager has its own node_modules. This file is plain JavaScript, so that any Node can
// run it.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "../..");
const left = /(^|[\\/])(\.git|\.nx|node_modules|dist|out-tsc)$/;

// Package managers pass their whole configuration to this script. The build only keeps the settings for the registry.
const kept =
  /^npm_config_(registry|userconfig|globalconfig|cache|ca|cafile|strict_ssl|(https?_?)?proxy|noproxy)$/i;
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^p?npm_|^INIT_CWD$/i.test(name) || kept.test(name)),
);

const build = [
  'pnpm install --frozen-lockfile --prefer-offline --filter "./packages/*" --filter "./apps/cluster" --filter "./tools/ci" --filter "./tools/bench" --filter "./tools/bundle"',
  "pnpm --recursive run generate",
  "pnpm exec tsc -b packages/*/tsconfig.lib.json",
  "pnpm exec node tools/bundle/main.ts --all",
  "pnpm --dir packages/coterie run build",
  `pnpm exec node tools/release/assemble.ts "${join(root, "dist")}"`,
];

// npm runs this script twice, during and after the installation of the clone. Yarn also runs it twice, for `prepublish` and
// `prepare`. pnpm only runs `prepublish`, because the workspace's settings disable install scripts.
if (process.env._PACOTE_NO_PREPARE_) process.exit();
if (existsSync(join(root, "dist"))) {
  console.error("coterie: dist exists already; remove it to build the packages again");
  process.exit();
}

// The copy is next to the clone. pnpm's temporary folder is inside a node_modules, where Node does not run TypeScript.
const copy = mkdtempSync(`${root}-prepare-`);
try {
  cpSync(root, copy, { recursive: true, filter: (source) => !left.test(relative(root, source)) });
  const { status, error, stdout } = spawnSync(`npx --yes -p pnpm@12.21.0 -c '${build.join(" && ")}'`, {
    cwd: copy,
    env: { ...env, NX_DAEMON: "false" },
    shell: true,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  if (status !== 0) {
    console.error(stdout, error ?? "");
    console.error("coterie: the packages could not be built; see the errors above");
    process.exitCode = 1;
  }
} finally {
  rmSync(copy, { recursive: true, force: true, maxRetries: 5 });
}
