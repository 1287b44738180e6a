// One task of nx. It also writes its reports to a file, which nx caches, and from which `npm test` takes its closing count.
//
//   node task.ts test              the tests of the project in the current folder
//   node task.ts PROGRAM ARG...    a trial of that project
//   node task.ts NAME              a task of workspace-tasks.ts
import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { root } from "../../launch/projects.mjs";
import { Steps } from "./steps.ts";
import { placeOf, trialSilenceMs, workspaceTasks } from "./workspace-tasks.ts";

// The cache of the tests (`ava.config.js`). The tools use it too, because AVA starts once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");

const [program, ...args] = process.argv.slice(2) as [string, ...string[]];
const target = process.env.NX_TASK_TARGET_TARGET ?? program;
const project = relative(root, process.cwd()).replaceAll("\\", "/") || "tools/ci";
const steps = new Steps({ mayRepeat: process.env.TEST_REPEATS !== "false", print: console.log });

if (program in workspaceTasks) await workspaceTasks[program]!(steps);
else if (program === "test") {
  const main = process.env.TEST_FILES === "main" ? globSync("test/main.{,simulation.}test.ts") : [];
  const files = main.length > 0 ? main : globSync("test/**/*.test.ts");
  await steps.tests(project, [...files.sort(), ...args], placeOf("."));
} else {
  const place = { ...placeOf("."), silenceMs: trialSilenceMs };
  const name = `${target} of ${project}`;
  await (program === "ava"
    ? steps.tests(name, args, place)
    : steps.realCheck(name, [program, ...args], place));
}

const file = join(root, "out/reports", project, `${target}.json`);
mkdirSync(dirname(file), { recursive: true });
writeFileSync(file, JSON.stringify(steps.reports));
process.exitCode = steps.reports.some(({ failed }) => failed > 0) ? 1 : 0;
