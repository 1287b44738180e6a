// An `import` of one of Node's own modules loads all that the module can export: `node:crypto` loads Web Crypto, and `node:fs`
// loads streams. In a bundle, a function of such a module loads the module at its first call instead.
import { createRequire } from "node:module";
import type { Plugin } from "rolldown";

const costly =
  /^node:(crypto|dns\/promises|fs|fs\/promises|http|http2|https|net|os|timers\/promises|tls|zlib)$/;
const prefix = "\0lazy:";

/** Whether a wrapper can replace `value`. It cannot replace a class, or a function with members such as `realpath.native`. */
function isPlainFunction(name: string, value: unknown): boolean {
  const usual: readonly (string | symbol)[] = ["length", "name", "prototype", "arguments", "caller"];
  return (
    typeof value === "function" &&
    /^[a-z]/.test(name) &&
    Reflect.ownKeys(value).every((key) => usual.includes(key))
  );
}

/** A module with the exports of `builtin`. The bundler removes the exports that the package does not use. */
function standIn(builtin: string): string {
  const members = Object.entries(Object.getOwnPropertyDescriptors(createRequire(import.meta.url)(builtin)))
    .filter(([, { enumerable }]) => enumerable)
    .map(([name, { value }]) =>
      isPlainFunction(name, value)
        ? `export function ${name}(...args) { return load().${name}(...args); }`
        : `export const ${name} = /* @__PURE__ */ member("${name}");`,
    );
  return `let loaded;
const load = () => (loaded ??= process.getBuiltinModule("${builtin}"));
const member = (name) => load()[name];
export default /* @__PURE__ */ load();
${members.join("\n")}`;
}

export function lazyBuiltins(): Plugin {
  return {
    name: "lazy-builtins",
    resolveId: {
      filter: { id: costly },
      handler: (name, _, { kind }) => (kind === "import-statement" ? prefix + name : null),
    },
    load: {
      filter: { id: /^\0lazy:/ },
      handler: (id) => standIn(id.slice(prefix.length)),
    },
  };
}
