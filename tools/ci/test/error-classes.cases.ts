// `instanceof` between copies of the packages, for every error class that an entry point exports.
import { globSync, readFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { runInThisContext } from "node:vm";
import test from "ava";
import { build } from "rolldown";
import { root } from "../../launch/projects.mjs";
import { publishedPackages } from "../../release/packages.ts";
import { entrySources, exportedNames } from "../exported-names.ts";

type ErrorClass = new (...args: unknown[]) => Error;
/** The classes by entry point and name, such as `raft.TimeoutError`. */
type Copy = Readonly<Record<string, ErrorClass>>;

const read = (pattern: string): string[] =>
  globSync(pattern, { cwd: root }).map((file) => readFileSync(join(root, file), "utf8"));

const texts = read("packages/*/*/src/**/*.ts").join("");
const namesIn = (pattern: RegExp): Set<string> =>
  new Set(Array.from(texts.matchAll(pattern), ([, name]) => name!));
const declared = namesIn(/class (\w+)(?:<.*>)?\s+extends [\w.]*(?:Error|Exception|Failure|Problem)\b/g);
const sources = entrySources(await publishedPackages(root));
const exported = [...sources].flatMap(([entry, file]) =>
  [...exportedNames(file, sources)]
    .filter(([name, kind]) => kind === "value" && (declared.has(name) || /^[A-Z]\w*Error$/.test(name)))
    .map(
      ([name]) =>
        `export { ${name} as "${entry.replace("@coterie/", "")}.${name}" } from ${JSON.stringify(file)};`,
    ),
);

async function minified(lines: readonly string[]): Promise<string> {
  const { output } = await build({
    input: "\0all",
    plugins: [
      {
        name: "all",
        resolveId: { filter: { id: /^\0all$/ }, handler: (id) => id },
        load: { filter: { id: /^\0all$/ }, handler: () => lines.join("\n") },
      },
    ],
    platform: "node",
    external: (name) => !/^([.#\0]|@coterie\/)/.test(name) && !isAbsolute(name),
    resolve: { conditionNames: ["@coterie/source", "node", "import"] },
    treeshake: { moduleSideEffects: false },
    tsconfig: false,
    logLevel: "silent",
    write: false,
    output: { format: "cjs", minify: true, codeSplitting: false },
  });
  return output[0].code;
}

const code = await minified(exported);
/** Each call loads another copy. */
const load = (text: string = code): Copy =>
  runInThisContext(`(exports, require) => { ${text}\nreturn exports; }`)({}, process.getBuiltinModule);
const ours = load();
const distinct = [...new Map(Object.entries(ours).map(([key, Class]) => [Class, key])).values()];

function errorOf(Class: ErrorClass): Error {
  for (const value of ["invalid", Object.assign([], { cause: {}, asked: [], answered: [] })])
    try {
      return new Class(...Array(6).fill(value));
    } catch {
      // The constructor needs other arguments.
    }
  throw new Error(`Add arguments that the constructor of ${Class.name} accepts.`);
}

/** The pairs for which our class answers differently than the prototypes of the error's own copy. */
function wrongPairs(theirs: Copy, keys: readonly string[]): string[] {
  return keys.flatMap((thrown) => {
    const error = errorOf(theirs[thrown]!);
    return distinct
      .filter(
        (key) =>
          error instanceof ours[key]! !== Function.prototype[Symbol.hasInstance].call(theirs[key], error),
      )
      .map((key) => `${thrown} instanceof ${key}`);
  });
}

test("every exported error class calls shareClass with its own name", (t) => {
  t.true(distinct.length > 250);
  t.deepEqual(
    distinct.filter((key) => !Object.hasOwn(ours[key]!, "shared") || !key.endsWith(`.${ours[key]!.name}`)),
    [],
  );
});

test("instanceof gives the same answers between two minified copies as within one", (t) => {
  t.deepEqual(wrongPairs(ours, distinct), []);
  t.deepEqual(wrongPairs(load(), distinct), []);
});

test("instanceof rejects values that only resemble an error", (t) => {
  for (const key of distinct) {
    const Class = ours[key]!;
    const { name } = Class;
    const fields = { ...errorOf(Class), name };
    const Foreign = { [name]: class extends Error {} }[name]!;
    const NoError = { [name]: class {} }[name]!;
    const others: unknown[] = [
      ...[null, undefined, name, Object.create(null), fields],
      new DOMException("", name),
      Object.assign(new Error(), fields),
      Object.assign(new NoError(), fields),
      Object.assign(new Foreign(), { name }),
    ];
    t.is(
      others.findIndex((other) => other instanceof Class),
      -1,
      key,
    );
  }
  class RemoteError extends Error {
    readonly code = "ERR_REMOTE";
  }
  t.false(new RemoteError() instanceof ours["transport.RemoteError"]!);
  const received = Object.assign(errorOf(ours["log-engine.TimeoutError"]!), { code: "RAFT_TIMEOUT" });
  t.false(received instanceof ours["raft.TimeoutError"]!);
});

test("a user's subclass accepts only its own errors", (t) => {
  const theirs = load();
  for (const key of distinct) {
    class Own extends (theirs[key]!) {}
    t.true(errorOf(Own) instanceof Own && errorOf(Own) instanceof ours[key]!, key);
    t.false(errorOf(theirs[key]!) instanceof Own || errorOf(ours[key]!) instanceof Own, key);
  }
});

test("a bundler drops unused error classes", async (t) => {
  const one = await minified(exported.filter((line) => line.includes('"clocks.TooLargeError"')));
  t.deepEqual(
    new Set(one.match(/(?<=static shared=[^"`]+["`]clocks\.)\w+/g)),
    new Set(["ClocksError", "TooLargeError"]),
  );
});
