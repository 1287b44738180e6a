// Joins the code blocks of a page into programs, and finds blocks that no test would run.
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type Block, root } from "./blocks.ts";

export interface Program {
  /** The line of the first block. */
  readonly line: number;
  /** The name of the file to run. */
  readonly main: string;
  /** The contents of all files by name, including `main`. */
  readonly files: ReadonlyMap<string, string>;
  /** The fixture to load before the program. */
  readonly fixture: string | undefined;
  /** Texts that the program must print. */
  readonly output: readonly string[];
}

export const isCode = (block: Block): boolean => /^[jt]sx?$/.test(block.language);
const isRunHere = (block: Block): boolean =>
  isCode(block) && block.file === undefined && block.test === undefined;

export const fixturePath = (name: string): string => join(import.meta.dirname, "../fixtures", `${name}.ts`);

/** A nested scope allows no `import` or `export` declarations, so this replaces them. */
function nested(code: string): string {
  const toPattern = (clause: string): string =>
    clause
      .replace(/^\* as /, "")
      .replaceAll(/\btype \w+,?/g, "")
      .replaceAll(" as ", ": ");
  return code
    .replaceAll(/^import type [^;]+;/gm, "")
    .replaceAll(/^import (\w+)(?:, \{([^}]*)\})? from/gm, "import { default as $1, $2} from")
    .replaceAll(
      /^import ([^;"]+) from ("[^"]+");/gm,
      (_, clause, from) => `const ${toPattern(clause)} = await import(${from});`,
    )
    .replaceAll(/^export /gm, "");
}

function sourceOf([first, ...rest]: readonly Block[]): string {
  const continuations = rest.map(({ fixture, code }) => {
    const load = fixture === undefined ? "" : `await exampleFixtures.load(${JSON.stringify(fixture)});\n`;
    return `{\n${load}${nested(code)}`;
  });
  // The fixtures check in the innermost scope, before `await using` disposes of anything.
  return `${first!.code}${continuations.join("")}await exampleFixtures.check();\n${"}".repeat(rest.length)}\n`;
}

export function outputOf({ code }: Pick<Block, "code">): string[] {
  return Array.from(code.matchAll(/console\.log\(.*; \/\/ (?!e\.g\.)(.+)$/gm), (match) => match[1]!);
}

/** The blocks of each program. */
export function chainsOf(blocks: readonly Block[]): Block[][] {
  const chains: Block[][] = [];
  for (const block of blocks.filter(isRunHere))
    if (block.continued && chains.length > 0) chains.at(-1)!.push(block);
    else chains.push([block]);
  return chains;
}

/** If a page prints a file more than once, a program gets the last version above its end. */
export function filesOf(blocks: readonly Block[], chain: readonly Block[]): Map<string, Block> {
  const files = new Map<string, Block>();
  for (const block of blocks) {
    const { file, line } = block;
    if (file !== undefined && (line < chain.at(-1)!.line || !files.has(file))) files.set(file, block);
  }
  return files;
}

export function programsOf(blocks: readonly Block[]): Program[] {
  return chainsOf(blocks).map((chain) => {
    const files = new Map(Array.from(filesOf(blocks, chain), ([name, { code }]) => [name, code]));
    const uses = (letter: string): boolean => chain.some(({ language }) => language.includes(letter));
    const main = `example.${uses("t") ? "ts" : "js"}${uses("x") ? "x" : ""}`;
    files.set(main, sourceOf(chain));
    return { line: chain[0]!.line, main, files, fixture: chain[0]!.fixture, output: chain.flatMap(outputOf) };
  });
}

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");

function faultOf(block: Block, blocks: readonly Block[], page: string): string | undefined {
  if (/^(typescript|javascript|[cm][jt]s)$/.test(block.language)) return "write `ts` or `js` as the language";
  if (block.unknown.length > 0) return `unknown word after the language: ${block.unknown.join(" ")}`;
  if (block.test !== undefined)
    return textOf(join(root, block.test)).includes(basename(page))
      ? undefined
      : `${block.test} does not exist, or does not read ${basename(page)}`;
  if (!isCode(block)) return undefined;
  if (block.fixture !== undefined && !existsSync(fixturePath(block.fixture)))
    return `fixtures/${block.fixture}.ts does not exist`;
  if (block.continued && blocks.find(isRunHere) === block) return "there is no program above to continue";
  if (block.file === undefined) return undefined;
  const users = blocks
    .filter((other) => isCode(other) && other !== block)
    .map(({ code, fixture }) => code + (fixture === undefined ? "" : textOf(fixturePath(fixture))));
  const name = basename(block.file);
  return users.some((text) => text.includes(name)) ? undefined : `no program imports or starts ${name}`;
}

/** Describes each block of a page that would not run. */
export function faultsOf(blocks: readonly Block[], page: string): string[] {
  return blocks.flatMap((block) => {
    const fault = faultOf(block, blocks, page);
    return fault === undefined ? [] : [`${page}:${block.line}: ${fault}`];
  });
}
