// Checks the types of all TypeScript examples in strict mode, with one run of the compiler.
import { execFile } from "node:child_process";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { build } from "esbuild";
import { type Block, root } from "./blocks.ts";
import { chainsOf, filesOf, fixturePath } from "./programs.ts";
import { createProject } from "./run.ts";

export interface Page {
  readonly page: string;
  readonly blocks: readonly Block[];
}

/** A line for the compiler, and its line on the page if it is from a TypeScript block. */
type Line = readonly [text: string, origin?: number | undefined];

const isTypeScript = ({ language }: Block): boolean => /^tsx?$/.test(language);
/** The projects of the guides for frameworks have their own dependencies, and compile themselves. */
const isChecked = (block: Block): boolean =>
  isTypeScript(block) && !block.test?.startsWith("tools/e2e/frameworks/");
const importPattern = /^import (type )?([^;"]+) from ("[^"]+");/gm;

function linesOf(block: Block, code: string = block.code): Line[] {
  return code.split("\n").map((text, at) => [text, isTypeScript(block) ? block.line + 1 + at : undefined]);
}

/** One declaration for each name that a block imports. */
function importsOf(block: Block): [name: string, line: Line][] {
  return [...block.code.matchAll(importPattern)].flatMap(({ 1: type = "", 2: clause, 3: from, index }) => {
    const [outer, inner = ""] = clause!.replace("}", "").split("{");
    const partsOf = (list: string): string[] => list.split(",").flatMap((part) => part.trim() || []);
    const origin = linesOf(block, block.code.slice(0, index)).at(-1)![1];
    return [...partsOf(outer!), ...partsOf(inner).map((part) => `{ ${part} }`)].map(
      (part): [string, Line] => [
        /([\w$]+)( \})?$/.exec(part)![1]!,
        [`import ${type}${part} from ${from};`, origin],
      ],
    );
  });
}

/** As in a run, each block has a scope within the earlier ones. The imports move to the top, where they keep their types. */
function joined(chain: readonly Block[], fixtures: ReadonlyMap<string, readonly string[]>): Line[] {
  const imports = new Map(chain.flatMap(importsOf));
  const scopes = chain.flatMap((block): Line[] => {
    const code = block.code
      .replaceAll(importPattern, (found) => found.replaceAll(/[^\n]/g, ""))
      .replaceAll(/^import ("[^"]+");/gm, "")
      .replaceAll(/^export (default )?/gm, "");
    if (block.fixture === undefined) return [["{"], ...linesOf(block, code)];
    const names = fixtures.get(block.fixture)!.filter((name) => name !== "check" && !imports.has(name));
    const path = JSON.stringify(fixturePath(block.fixture));
    return [
      [`{ const { ${names.join(", ")} } = await import(${path}); {`, block.line],
      ...linesOf(block, code),
    ];
  });
  const depth = chain.length + chain.filter(({ fixture }) => fixture !== undefined).length;
  return [...imports.values(), ...scopes, ["}".repeat(depth)]];
}

/** A block that is a module of its own. It imports what it uses of its fixture. */
function moduleOf(block: Block, fixtures: ReadonlyMap<string, readonly string[]>): Line[] {
  if (block.fixture === undefined) return linesOf(block);
  const words = new Set(block.code.match(/[\w$]+/g));
  const names = fixtures.get(block.fixture)!.filter((name) => words.has(name));
  const path = JSON.stringify(fixturePath(block.fixture));
  return [[`import { ${names.join(", ")} } from ${path};`, block.line], ...linesOf(block)];
}

/** The names that each fixture exports, without running it. */
async function exportsOf(names: readonly string[]): Promise<Map<string, readonly string[]>> {
  const { metafile } = await build({
    entryPoints: [...new Set(names)].map(fixturePath),
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    outdir: "unused",
    write: false,
    metafile: true,
    logLevel: "error",
  });
  return new Map(
    Object.entries(metafile.outputs).map(([path, { exports }]) => [basename(path, ".js"), exports]),
  );
}

/** The files of a page: a folder for each program, and one for the blocks that are files or that another test runs. */
function filesToCheck(
  blocks: readonly Block[],
  fixtures: ReadonlyMap<string, readonly string[]>,
): [string, Line[]][] {
  const programs = chainsOf(blocks)
    .filter((chain) => chain.some(isTypeScript))
    .flatMap((chain): [string, Line[]][] => {
      const { line } = chain[0]!;
      const main = chain.some(({ language }) => language.endsWith("x")) ? "example.tsx" : "example.ts";
      return [
        [`${line}/${main}`, joined(chain, fixtures)],
        ...Array.from(filesOf(blocks, chain), ([name, block]): [string, Line[]] => [
          `${line}/${name}`,
          moduleOf(block, fixtures),
        ]),
      ];
    });
  const others = blocks
    .filter((block) => isChecked(block) && (block.file ?? block.test) !== undefined)
    .map((block): [string, Line[]] => {
      const name =
        block.file ?? /^\/\/ (\S+\.tsx?)\n/.exec(block.code)?.[1] ?? `${block.line}.${block.language}`;
      return [`files/${name}`, moduleOf(block, fixtures)];
    });
  return [...programs, ...others];
}

/** Resolves with the compiler's errors, as `page:line: message`. The packages need not be built. */
export async function typeErrorsOf(pages: readonly Page[]): Promise<string[]> {
  const fixtures = await exportsOf(
    pages.flatMap(({ blocks }) => blocks.flatMap(({ fixture }) => fixture ?? [])),
  );
  const files = new Map<string, { readonly page: string; readonly lines: readonly Line[] }>(
    pages.flatMap(({ page, blocks }, index) =>
      filesToCheck(blocks, fixtures).map(([name, lines]) => [`${index}/${name}`, { page, lines }] as const),
    ),
  );
  if (files.size === 0) return [];
  const compilerOptions = {
    strict: true,
    noEmit: true,
    target: "esnext",
    module: "nodenext",
    moduleDetection: "force",
    jsx: "react-jsx",
    allowJs: true,
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    types: ["node"],
    typeRoots: [join(root, "node_modules/@types")],
    customConditions: ["@coterie/source"],
    // The package `coterie` has no sources of its own.
    paths: {
      "coterie/*": ["foundation", "protocols", "services"].map((group) =>
        join(root, "packages", group, "*/src/index.ts"),
      ),
    },
  };
  await using project = await createProject([
    ["tsconfig.json", JSON.stringify({ compilerOptions })],
    ...Array.from(files, ([name, { lines }]) => [name, lines.map(([text]) => text).join("\n")] as const),
  ]);
  const args = [join(root, "node_modules/typescript/bin/tsc"), "--pretty", "false"];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: project.folder }).catch(
    (error: { stdout?: string }) => (error.stdout ? { stdout: error.stdout } : Promise.reject(error)),
  );
  const errors = stdout.split(/\n(?! )/).flatMap((error) => {
    const [, name = "", line, message] = /^(.+?)\((\d+),\d+\): error ([\s\S]*)/.exec(error) ?? [];
    const file = files.get(name);
    // The packages have their own checks, with other options.
    if (file === undefined) return error.trim() === "" || /(^|\/)packages\//.test(name) ? [] : [error];
    const origin = file.lines[Number(line) - 1]?.[1];
    // A JavaScript block needs no annotations. But after a syntax error anywhere, the compiler checks no types.
    return origin === undefined && !/^TS1\d{3}:/.test(message!)
      ? []
      : [`${file.page}:${origin ?? 1}: ${message}`];
  });
  return [...new Set(errors)];
}
