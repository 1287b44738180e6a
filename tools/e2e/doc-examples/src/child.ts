// The process of one example: loads its fixture, and then runs the program.
//
//   node child.ts FILE [FIXTURE]
import { readFileSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";
import { pathToFileURL } from "node:url";

// Node strips types, but does not compile JSX.
registerHooks({
  load(url, context, next) {
    if (!/\.[jt]sx$/.test(url)) return next(url, context);
    const esbuild: typeof import("esbuild") = createRequire(import.meta.url)("esbuild");
    const { code } = esbuild.transformSync(readFileSync(new URL(url), "utf8"), {
      loader: "tsx",
      jsx: "automatic",
    });
    return { format: "module", source: code, shortCircuit: true };
  },
});

const checks: (() => unknown)[] = [];
const exampleFixtures = {
  async load(name: string): Promise<void> {
    const { check = () => {}, ...globals } = await import(`../fixtures/${name}.ts`);
    checks.push(check);
    for (const [key, value] of Object.entries(globals))
      Object.defineProperty(globalThis, key, { value, writable: true, configurable: true });
  },
  async check(): Promise<void> {
    for (const check of checks) await check();
  },
};
Object.assign(globalThis, { exampleFixtures });

const [file, fixture] = process.argv.splice(2);
process.argv[1] = file!;
if (fixture !== undefined) await exampleFixtures.load(fixture);
await import(pathToFileURL(file!).href);
// A fragment need not close what it or its fixture has opened. A whole program must end by itself.
if (checks.length > 0) process.stdout.write("", () => process.exit());
