// Builds `@coterie/client`: the code and the types that a client uses from the workspace's packages.
//
//   node tools/bundle/client.ts
//
// The code is CommonJS, so that `import`, `require` and Jest all load the same file, and each error class exists once.
import { mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { type BuildOptions, build, type OutputChunk } from "rolldown";
import { dts } from "rolldown-plugin-dts";
import { packagePath, root } from "../launch/projects.mjs";

const folder = packagePath("client");

/** The size of the package and its dependencies. */
export const installedBytesMax = 5_000_000;

/** Matches `PACKAGE/FILE`, where FILE is relative to the package's `src`. */
const serverCode: readonly RegExp[] = [
  // Every package that is not named here, such as the storage and Raft.
  /^(?!(client|cluster|coordination|hashing|log-engine|node-kit|objects|options|ports|queue|service-kit|state-machine|store|tasks|transport)\/)/,
  // A client shares only the flow control, which has no sockets.
  /^transport\/(?!link\/(window|pace)\.)/,
  /\/gen\//,
  /^log-engine\/(?!errors|consensus-errors|options|overload\/|node\/proposals\/(session|attempts)\.|groups\/failure-detector)/,
  /^state-machine\/(replica|sessions|simple|snapshot)/,
  /^service-kit\/(disk-state|server-shell\/node)\//,
  /^service-kit\/blocks\/(marker|members\/|open-group)/,
  /^service-kit\/client-protocol\/gateway\/(connection|gateway|served-log)/,
  /^cluster\/(core|backup|gateway|legacy|local|node|peers|problems|recovery|settings|thread)/,
  /^cluster\/(http\/(api|routes)|tokens\/(?!tokens\.|client-token|token-source)|share-folder|verify-backup)/,
  /^(store|queue|coordination)\/(core\/(machine|state|(encoding\/)?snapshot|keyspace\/version-store)|node\/(open\.|disk\/))/,
  /^store\/legacy\//,
];

/**
 * A client stores nothing, listens on no port, and starts no process. It starts threads only for the handlers of tasks, and uses
 * `node:fs` only to read its token.
 */
const serverBuiltins = /^node:(fs\/promises|sqlite|net|dgram|child_process)$/;

export interface Contents {
  /** The source files that have left code in the bundle, as `PACKAGE/FILE`. */
  readonly files: readonly string[];
  /** The packages and Node's own modules that the code loads. */
  readonly imports: readonly string[];
  readonly typeImports: readonly string[];
  readonly dependencies: readonly string[];
  readonly installedBytes: number;
}

export function problemsOf({
  files,
  imports,
  typeImports,
  dependencies,
  installedBytes,
}: Contents): string[] {
  const isBuiltin = (name: string): boolean => name.startsWith("node:");
  return [
    ...files
      .filter((file) => serverCode.some((pattern) => pattern.test(file)))
      .map(
        (file) => `it contains ${file}, which is server code: move what the client needs into its own file`,
      ),
    ...imports
      .filter((name) => (isBuiltin(name) ? serverBuiltins.test(name) : !dependencies.includes(name)))
      .map((name) => `it loads ${name}, which a client must not need`),
    ...dependencies
      .filter((name) => !imports.includes(name))
      .map((name) => `it does not load ${name}: remove the dependency`),
    ...typeImports
      .filter((name) => !isBuiltin(name))
      .map((name) => `its types import ${name}, but they must be self-contained`),
    ...(installedBytes > installedBytesMax
      ? [`it installs ${installedBytes} bytes, but the limit is ${installedBytesMax}`]
      : []),
  ];
}

const dependenciesOf = (path: string): string[] =>
  Object.keys(JSON.parse(readFileSync(join(path, "package.json"), "utf8")).dependencies ?? {});

/** The size of an installed package and its dependencies, which pnpm puts next to it. */
function bytesOf(link: string): number {
  const path = realpathSync(link);
  const files = readdirSync(path, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return [
    ...files.map((file) => statSync(join(file.parentPath, file.name)).size),
    ...dependenciesOf(path).map((name) => bytesOf(join(path.replace(/(?<=.*node_modules).*/, ""), name))),
  ].reduce((sum, bytes) => sum + bytes, 0);
}

async function chunksOf(options: BuildOptions): Promise<OutputChunk[]> {
  const { output } = await build({
    input: join(folder, "src/index.ts"),
    cwd: root,
    platform: "node",
    external: (name) => !/^([.#\0]|@coterie\/|@oxc-project\/runtime)/.test(name) && !isAbsolute(name),
    resolve: { conditionNames: ["@coterie/source", "node", "import"] },
    tsconfig: false,
    // The packages' index files also re-export the code of a node. A file counts only if the client uses one of its exports.
    treeshake: { moduleSideEffects: false },
    checks: { bundlerTimings: false },
    write: false,
    ...options,
  });
  return output.filter((one) => one.type === "chunk");
}

/** The services that a script does not need to add a job. Their errors and definers are exported, so they load at once. */
const lazyServices = {
  objects:
    /\/hashing\/src\/|\/objects\/src\/(node|remote|legacy|call-checks|core\/(storage\/(draft|record)|placement|values\/rich-text)|workflows\/(advance|run-spans|step-|steps\/(attempts|messages|step)|replay\/(?!history)|retention\/(?!retention)|search\/index-repair|without-worker\/(?!without-code)))/,
  coordination: /\/coordination\/src\/(core|node|remote)\//,
  store: /\/store\/src\/(node|remote)\//,
};

/** All else, except the entry. For an `import`, Node scans the entry for its exports, which is faster in a short file. */
const core = /^(?!.*\/services\/client\/src\/)/;

/** Loads each dependency and each lazy service where it is used. */
function withLazyDependencies(code: string): string {
  let result = code;
  for (const [line, name, call] of code.matchAll(
    /^(?:let|const) (\w+) = (require\("(?!node:|\.\/core|\.\/rolldown)[^"]+"\));\n/gm,
  )) {
    // A default import has a second line, which wraps the module.
    const [wrapping = "", wrapped] = new RegExp(`^${name} = (.*__toESM.*);\n`, "m").exec(code) ?? [];
    const load = wrapped?.replace(`(${name}`, `(${call}`) ?? call;
    result = result
      .replace(line, "")
      .replace(wrapping, "")
      .replaceAll(new RegExp(String.raw`(?<![\w.$])${name}(\.[\w$]+)`, "g"), `(${load}$1)`);
  }
  return result;
}

/** Writes `dist`, and resolves with what it contains. */
export async function bundleClient(): Promise<Contents> {
  const chunks = await chunksOf({
    preserveEntrySignatures: "allow-extension",
    transform: { target: "node26" },
    output: {
      format: "cjs",
      strict: true,
      entryFileNames: "index.cjs",
      chunkFileNames: "[name].cjs",
      codeSplitting: {
        includeDependenciesRecursively: false,
        groups: Object.entries({ ...lazyServices, core }).map(([name, test]) => ({
          name,
          test: (id: string) => test.test(id.replaceAll(sep, "/")),
        })),
      },
      // Jest supports `import()` only with a flag.
      dynamicImportInCjs: false,
      keepNames: true,
      comments: { jsdoc: false },
    },
  });
  const [types] = await chunksOf({
    plugins: [
      dts({ dtsOnly: true, generator: "oxc", cwd: root, tsconfig: "tsconfig.base.json", sourcemap: false }),
    ],
  });
  rmSync(join(folder, "dist"), { recursive: true, force: true });
  mkdirSync(join(folder, "dist"));
  for (const { fileName, code } of chunks)
    writeFileSync(join(folder, "dist", fileName), withLazyDependencies(code));
  const code = chunks.map((one) => one.code).join("");
  // Private members would make these classes incompatible with the same classes of `@coterie/cluster`.
  writeFileSync(join(folder, "dist/index.d.cts"), types!.code.replaceAll(/^ *#private;\n/gm, ""));
  const dependencies = dependenciesOf(folder);
  const namesIn = (text: string, pattern: RegExp): string[] => [
    ...new Set(Array.from(text.matchAll(pattern), ([, name]) => name!)),
  ];
  return {
    files: chunks
      .flatMap((one) => Object.entries(one.modules))
      .filter(([id, { renderedLength }]) => renderedLength > 0 && !id.startsWith("\0"))
      .map(([id]) => relative(root, id).replaceAll(sep, "/"))
      .map((path) => path.replace(/^packages\/[^/]+\/([^/]+)\/src\//, "$1/")),
    imports: namesIn(code, /\b(?:require|import)\("(node:[^"]+|(?:@[^/"]+\/)?[^./"][^/"]*)/g),
    typeImports: namesIn(types!.code, /(?:^import .*?|^export .* from |\bimport\()"([^"]+)"/gm),
    dependencies,
    installedBytes: dependencies.reduce(
      (sum, name) => sum + bytesOf(join(folder, "node_modules", name)),
      Buffer.byteLength(code + types!.code),
    ),
  };
}

if (import.meta.main) {
  const problems = problemsOf(await bundleClient());
  for (const problem of problems) console.error(`@coterie/client: ${problem}`);
  process.exitCode = problems.length > 0 ? 1 : 0;
}
