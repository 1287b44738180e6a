// Bundles packages for Node, which takes longer to find and load a small file than to compile it.
//
//   node tools/bundle/main.ts            the package in the current folder
//   node tools/bundle/main.ts --all      all packages
//
// A package's `exports` name the bundles under the condition `node`. Bundlers for browsers still get the files of tsc, one for
// each source file, so that they can leave out the files that a page does not use.
import { globSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { build, type Plugin } from "rolldown";
import { packageFolders, root } from "../launch/projects.mjs";
import { commandStart } from "./command.ts";
import { lazyBuiltins } from "./lazy-builtins.ts";

interface Target {
  readonly node?: string;
  readonly default?: string;
}

interface Manifest {
  readonly exports?: Readonly<Record<string, Target | string | null>>;
  readonly bin?: Readonly<Record<string, string>>;
}

const suffix = ".bundle.js";
/** Ends the name of the bundle that a command loads once it has checked the version of Node.js. */
const program = ".program";

/** The source file of each bundle, by the bundle's name. The source of a command `dist/a.b.bundle.js` is `src/a/b.ts`. */
function entriesOf(folder: string): Record<string, string> {
  const { exports = {}, bin = {} } = JSON.parse(
    readFileSync(join(folder, "package.json"), "utf8"),
  ) as Manifest;
  const nameOf = (bundle: string): string => bundle.slice("./dist/".length, -suffix.length);
  const entries: Record<string, string> = {};
  for (const target of Object.values(exports))
    if (typeof target === "object" && target?.node !== undefined && target.default !== undefined)
      entries[nameOf(target.node)] = join(folder, target.default.replace(/^\.\/dist(.*)\.js$/, "src$1.ts"));
  for (const name of Object.values(bin)
    .filter((file) => file.endsWith(suffix))
    .map(nameOf))
    entries[name + program] = join(folder, "src", `${name.replaceAll(".", "/")}.ts`);
  return entries;
}

/** Keeps `import.meta.url` at the module's own file from tsc, so that the module finds the files next to it. */
function ownUrls(folder: string): Plugin {
  return {
    name: "own-urls",
    transform: {
      filter: { code: "import.meta" },
      handler(code, id) {
        if (/\bimport\.meta\b(?!\.url\b)/.test(code))
          throw new Error(`${id}: of import.meta, a bundled module can only use import.meta.url`);
        const file = relative(join(folder, "src"), id).replaceAll(sep, "/").replace(/\.ts$/, ".js");
        const url = `new URL(${JSON.stringify(`./${file}`)}, import.meta.url).href`;
        // The lines stay where they are, so the source map needs no change.
        return { code: code.replaceAll("import.meta.url", url), map: null };
      },
    },
  };
}

/** tsc drops the mark of a pure call after a field's type. Without it, a page keeps every error class of a file that it uses. */
function markPureErrors(dir: string): void {
  for (const name of globSync("**/*.js", { cwd: dir })) {
    if (name.endsWith(suffix)) continue;
    const code = readFileSync(join(dir, name), "utf8");
    const marked = code.replace(/^( *static shared = )(?=[\w.]+\()/gm, "$1/* @__PURE__ */ ");
    if (marked !== code) writeFileSync(join(dir, name), marked);
  }
}

/** Writes `dist/*.bundle.js`. Entries share their common modules as chunks, so each class exists once. */
export async function bundle(folder: string): Promise<void> {
  const input = entriesOf(folder);
  if (Object.keys(input).length === 0) return;
  const dir = join(folder, "dist");
  const { output } = await build({
    input,
    cwd: folder,
    platform: "node",
    // Other packages stay outside. The bundler brings its own helpers, such as the one for a template with `</script`.
    external: (name) => !/^([.#\0]|node:|@oxc-project\/runtime)/.test(name) && !isAbsolute(name),
    resolve: { conditionNames: ["@coterie/source", "node", "import"] },
    tsconfig: false,
    checks: { moduleLevelDirective: false },
    transform: { target: "node26" },
    preserveEntrySignatures: "strict",
    plugins: [ownUrls(folder), lazyBuiltins()],
    output: {
      dir,
      entryFileNames: `[name]${suffix}`,
      chunkFileNames: `[name]-[hash]${suffix}`,
      keepNames: true,
      comments: { jsdoc: false },
      sourcemap: true,
      // The packages are published with their sources.
      sourcemapExcludeSources: true,
    },
  });
  markPureErrors(dir);
  const written = new Set(output.map(({ fileName }) => fileName));
  for (const name of readdirSync(dir))
    if (name.includes(suffix) && !written.has(name)) rmSync(join(dir, name));
  for (const name of Object.keys(input).filter((name) => name.endsWith(program))) {
    const start = commandStart(`await import("./${name}${suffix}");`);
    writeFileSync(join(dir, name.slice(0, -program.length) + suffix), start, { mode: 0o755 });
  }
}

if (import.meta.main) {
  const folders = process.argv.includes("--all")
    ? [...packageFolders().values()].map((folder) => join(root, folder))
    : [process.cwd()];
  await Promise.all(folders.map(bundle));
}
