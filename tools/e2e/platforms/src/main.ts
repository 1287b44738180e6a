// Runs the built packages on other runtimes, and prints a table of what works. Exits with 1 if a check fails.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { oldestNode } from "../../../release/packages.ts";
import { type Check, features } from "./features.ts";
import { refusal } from "./first-steps.ts";
import { buildPackages, createProject } from "./project.ts";
import { runtimeNamed } from "./runtimes.ts";
import { Testbed } from "./testbed.ts";

const promised = [`node${oldestNode}`, "newest", "bun", "deno"];

const usage = `npm run platforms -- [RUNTIME...] [--only TEXT] [--folder FOLDER] [--no-build]

RUNTIME     node26, an exact version such as node26.0.0, newest, bun or deno, all installed from npm; current, the Node
            that runs npm; or the path of a program that takes Node's arguments.
            Default: ${promised.join(" ")}, and a check that Node 24 is refused
--only      runs only the checks whose names contain TEXT; may be given several times
--folder    installs into FOLDER and keeps it, with the output of every process
--no-build  uses the packages as they were last built`;

const timeoutMs = 120_000;
/** The checks mostly wait for elections and for processes to start. */
const concurrency = 3;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: "string", multiple: true, default: [""] },
    folder: { type: "string" },
    "no-build": { type: "boolean" },
    help: { type: "boolean" },
  },
});
const checks = Object.entries(features).filter(([name]) =>
  values.only.some((text) => name.toLowerCase().includes(text.toLowerCase())),
);
if (values.help || checks.length === 0) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

const interruption = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => interruption.abort());

async function passes(title: string, check: Check, testbed: Testbed): Promise<boolean> {
  await using _ = testbed;
  const began = Date.now();
  const { promise: stopped, reject } = Promise.withResolvers<never>();
  const signal = AbortSignal.any([interruption.signal, AbortSignal.timeout(timeoutMs)]);
  signal.onabort = () => reject(signal.reason);
  try {
    signal.throwIfAborted();
    await Promise.race([stopped, check(testbed)]);
    console.error(`passed  ${title} (${((Date.now() - began) / 1_000).toFixed(1)} s)`);
    return true;
  } catch (error) {
    if (!interruption.signal.aborted) console.error(`FAILED  ${title}\n${error}\n${testbed.output()}`);
    return false;
  }
}

/** Returns the column of the table: the runtime's version, and the result of each check. */
async function tryRuntime(command: readonly [string, ...string[]], project: string): Promise<string[]> {
  await using probe = new Testbed(command, project);
  const version = await probe.start("programs/version.mjs").prints(/^runtime: (.+)\r?\n/m);
  const column = [version];
  const waiting = checks.entries();
  const work = async (): Promise<void> => {
    for (const [index, [name, check]] of waiting)
      column[index + 1] = (await passes(`${version}: ${name}`, check, new Testbed(command, project)))
        ? "yes"
        : "no";
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return column;
}

function table(columns: readonly (readonly string[])[]): string {
  const padded = columns.map(([heading, ...cells]) => {
    const width = Math.max(heading!.length, ...cells.map((cell) => cell.length));
    return [heading!, "-".repeat(width), ...cells].map((cell) => cell.padEnd(width));
  });
  return padded[0]!.map((_, row) => `| ${padded.map((column) => column[row]).join(" | ")} |`).join("\n");
}

const runtimes = (positionals.length > 0 ? positionals : promised).map(runtimeNamed);
const tooOld = positionals.length > 0 ? [] : [runtimeNamed("node24")];
const project = values.folder ? resolve(values.folder) : mkdtempSync(join(tmpdir(), "coterie-platforms-"));
try {
  if (!values["no-build"]) buildPackages();
  await createProject(project, [...runtimes, ...tooOld]);
  const columns: string[][] = [];
  for (const { command } of runtimes)
    columns.push(await tryRuntime(command(join(project, "node_modules")), project));
  if (!interruption.signal.aborted)
    console.log(table([["Check", ...checks.map(([name]) => name)], ...columns]));
  process.exitCode = columns.flat().includes("no") ? 1 : 0;
  for (const { name, command } of tooOld) {
    const testbed = new Testbed(command(join(project, "node_modules")), project);
    if (!(await passes(`${name} is refused`, refusal, testbed))) process.exitCode = 1;
  }
} finally {
  if (!values.folder) rmSync(project, { recursive: true, force: true, maxRetries: 5 });
}
// The client of a failed check may still be reconnecting.
process.exit();
