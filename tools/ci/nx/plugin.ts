// Gives each project with tests the target `check`, which runs them for `npm test`. nx.json has the rest of that target.
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { outsideInputs } from "./inputs.ts";

export { preTasksExecution } from "../../launch/nx-hook.mjs";

function configure(workspace: string, manifest: string): object {
  const folder = posix.dirname(manifest);
  if (!JSON.parse(readFileSync(join(workspace, manifest), "utf8")).scripts?.test) return {};
  const namedInputs = { outside: outsideInputs(workspace, folder) };
  const check = { command: `node tools/ci/runner/task.ts ${folder}` };
  return { projects: { [folder]: { namedInputs, targets: { check } } } };
}

export const createNodes = [
  "{apps/*,tools/*,tools/e2e/*,packages/*,packages/*/*}/package.json",
  (manifests: readonly string[], _options: unknown, context: { readonly workspaceRoot: string }): object[] =>
    manifests.map((manifest) => [manifest, configure(context.workspaceRoot, manifest)]),
];
