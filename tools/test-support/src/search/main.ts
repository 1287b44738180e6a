// The `search` target of a package. Run it in the package's folder, with --conditions=@coterie/source:
//
//   main.ts                  searches all scopes in test/search/scopes.ts, then plants each bug in test/search/planted.ts
//   main.ts SCOPE...         searches these scopes
//   main.ts --bug NAME       plants one bug, and prints the steps that reveal it
//   main.ts --audit N ...    audits the fingerprint at N states of nodes in each scope
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { type Scope, search } from "./search.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { bug: { type: "string" }, audit: { type: "string", default: "50" } },
});
const load = (file: string) => import(pathToFileURL(resolve("test/search", file)).href);

/** `bugs` names a scope for each planted bug. */
const { bugs, plantBug }: { bugs: Record<string, string>; plantBug(name: string): void } =
  await load("planted.ts");
// A loaded module cannot be changed, so the bug is planted before the scopes load the cores.
if (values.bug !== undefined) plantBug(values.bug);
const { small, large }: Record<"small" | "large", Scope[]> = await load("scopes.ts");
const scopes = [...small, ...large];

function scopeOf(name: string | undefined): Scope {
  const scope = scopes.find((one) => one.name === name);
  if (scope === undefined)
    throw new Error(`There is no scope ${name}. Use: ${scopes.map((one) => one.name).join(", ")}.`);
  return scope;
}

function holds(scope: Scope): boolean {
  const { states, nodeStates, audited, missed, violation } = search(scope, Number(values.audit));
  const counts = `${states} states, ${nodeStates} node states, ${audited} steps audited`;
  console.log(`${scope.name}: ${violation ?? counts}`);
  if (violation === undefined && missed.length > 0) console.log(`  never reached: ${missed.join(", ")}`);
  return violation === undefined && missed.length === 0;
}

function reveals(scope: Scope): boolean {
  const { violation } = search(scope, 0);
  if (violation !== undefined) console.log(`${scope.name}: ${violation}`);
  // Such an error shows a mistake in the table of bugs.
  return violation !== undefined && !violation.startsWith("ReferenceError");
}

function isFound(bug: string): boolean {
  const parts = [...process.execArgv, import.meta.filename, "--bug", bug];
  const { status, stdout, stderr } = spawnSync(process.execPath, parts, { encoding: "utf8" });
  console.log(`${bug}: ${status === 0 ? `found in ${stdout.split("\n")[0]}` : `NOT FOUND ${stderr}`}`);
  return status === 0;
}

const named = positionals.map(scopeOf);
let results: boolean[];
if (values.bug !== undefined)
  results = [(named.length > 0 ? named : [scopeOf(bugs[values.bug])]).some(reveals)];
else if (named.length > 0) results = named.map(holds);
else results = [...scopes.map(holds), ...Object.keys(bugs).map(isFound)];
if (results.includes(false)) process.exitCode = 1;
