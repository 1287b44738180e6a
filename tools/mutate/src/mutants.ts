import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import type { Logger } from "@stryker-mutator/api/logging";
import { Instrumenter } from "@stryker-mutator/instrumenter";

/** A change in one place of a source file. */
export interface Mutant {
  readonly id: string;
  readonly file: string;
  /** The line, counted from 1. */
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

/** Source files that contain all their mutants, each behind a switch. */
export interface Mutated {
  readonly mutants: readonly Mutant[];
  /** The instrumented texts by URL. */
  readonly sources: Readonly<Record<string, string>>;
}

const silent: Logger = {
  isTraceEnabled: () => false,
  isDebugEnabled: () => false,
  isInfoEnabled: () => false,
  isWarnEnabled: () => false,
  isErrorEnabled: () => false,
  isFatalEnabled: () => false,
  trace: () => {},
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
  fatal: () => {},
};

type Options = Parameters<Instrumenter["instrument"]>[1];

interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly callee?: { readonly name?: string };
}

/** Ignores mutants in error messages. Tests rarely quote the messages, so these mutants would survive, which is no problem. */
const errorTexts: Options["ignorers"][number] = {
  shouldIgnore: (path) => {
    const { type, callee } = (path as unknown as { readonly node: SyntaxNode }).node;
    return type === "NewExpression" && callee?.name?.endsWith("Error") ? "the text of an error" : undefined;
  },
};

/** Finds all mutants of the files. */
export async function mutate(files: readonly string[]): Promise<Mutated> {
  const texts = new Map(files.map((file) => [file, readFileSync(file, "utf8")]));
  const result = await new Instrumenter(silent).instrument(
    [...texts].map(([name, content]) => ({ name, content, mutate: true })),
    { plugins: null, excludedMutations: [], ignorers: [errorTexts] },
  );
  return {
    mutants: result.mutants
      .filter(({ status }) => status === undefined)
      .map(({ id, fileName, location, replacement }) => ({
        id,
        file: fileName,
        line: location.start.line + 1,
        original: between(texts.get(fileName)!, location),
        replacement,
      })),
    sources: Object.fromEntries(result.files.map(({ name, content }) => [pathToFileURL(name).href, content])),
  };
}

/** Matches statements that remove, release or count down something. */
export const cleanup: RegExp =
  /\b(?:delete|clear|remove|off|cancel|dispose|release|abort|close|stop|forget|drop|destroy|un[a-z]+)\w*\]?(?:\?\.)?\(|--|-=| = (?:undefined|0|\[\]);/;

/** Finds the statements whose first line matches the pattern. Each mutant omits one of them. */
export async function omit(files: readonly string[], pattern: RegExp): Promise<Mutated> {
  const mutants: Mutant[] = [];
  const sources: Record<string, string> = {};
  for (const file of files) {
    const text = readFileSync(file, "utf8");
    const insertions: (readonly [number, string])[] = [];
    for (const { start, end } of await statementsOf(file, text)) {
      const original = text.slice(start, end);
      if (original.startsWith("super(") || !pattern.test(original.split("\n")[0]!)) continue;
      const id = String(mutants.length);
      mutants.push({ id, file, line: text.slice(0, start).split("\n").length, original, replacement: ";" });
      insertions.push([start, `stryMutAct_omit("${id}") || (`], [end - 1, ")"]);
    }
    sources[pathToFileURL(file).href] = insertions
      .sort(([a], [b]) => b - a)
      .reduce((source, [at, part]) => source.slice(0, at) + part + source.slice(at), text);
  }
  return { mutants, sources };
}

/** The expression statements of a file. The instrumenter shows each node of the syntax tree to its ignorers. */
async function statementsOf(name: string, content: string): Promise<SyntaxNode[]> {
  const statements: SyntaxNode[] = [];
  const shouldIgnore = (path: unknown): undefined => {
    const { node } = path as { readonly node: SyntaxNode };
    if (node.type === "ExpressionStatement" && content[node.end - 1] === ";") statements.push(node);
  };
  const options = { plugins: null, excludedMutations: [], ignorers: [{ shouldIgnore }] };
  await new Instrumenter(silent).instrument([{ name, content, mutate: true }], options);
  return statements;
}

interface Location {
  readonly start: { readonly line: number; readonly column: number };
  readonly end: { readonly line: number; readonly column: number };
}

function between(text: string, { start, end }: Location): string {
  const lines = text.split("\n").slice(start.line, end.line + 1);
  lines[lines.length - 1] = lines.at(-1)!.slice(0, end.column);
  lines[0] = lines[0]!.slice(start.column);
  return lines.join("\n");
}

/** Returns the sources with only the given mutants. Without the switches of all others, the code runs almost at its usual speed. */
export function sourcesWith({ sources }: Mutated, mutants: readonly Mutant[]): Record<string, string> {
  const ids = new Set(mutants.map(({ id }) => id));
  const reduce = (source: string): string =>
    source
      .replace(/stryMutAct_\w+\("(\d+)"\)/g, (_, id) => (ids.has(id) ? `isMutantActive(${id})` : "false"))
      .replace(/stryCov_\w+\("[\d", ]+\)/g, "0");
  return Object.fromEntries(Object.entries(sources).map(([url, source]) => [url, reduce(source)]));
}
