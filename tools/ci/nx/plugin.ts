// Gives each project the targets `lint`, `typecheck` and `test`, and its tags. nx.json has their inputs and dependencies.
import { globSync } from "node:fs";
import { join, posix } from "node:path";
import { tagsOf } from "../runner/parts.ts";
import { outsideInputs } from "./inputs.ts";

export { preTasksExecution } from "../../launch/nx-hook.mjs";

/** One task checks all projects at once, which is faster than a task for each. */
const through = (target: string): object => ({ executor: "nx:noop", dependsOn: [`@coterie/ci:${target}`] });

const testOf = (folder: string): object => ({
  command: `node ${posix.relative(folder, "tools/ci/runner/task.ts")} test`,
  options: { cwd: folder, env: { TEST_DEPTH: "short" } },
  configurations: {
    main: { env: { TEST_DEPTH: "short", TEST_FILES: "main" } },
    full: { env: { TEST_DEPTH: "full" } },
  },
});

function configure(workspace: string, folder: string): object {
  const hasTests = globSync("test/**/*.test.ts", { cwd: join(workspace, folder) }).length > 0;
  return {
    tags: tagsOf(folder),
    namedInputs: { outside: hasTests ? outsideInputs(workspace, folder) : [] },
    targets: {
      ...(folder !== "tools/ci" && { lint: through("lint") }),
      typecheck: through("compile"),
      ...(hasTests && { test: testOf(folder) }),
    },
  };
}

export const createNodes = [
  "{apps/*,tools/*,tools/e2e/*,packages/*,packages/*/*}/package.json",
  (manifests: readonly string[], _options: unknown, context: { readonly workspaceRoot: string }): object[] =>
    manifests.map((manifest) => {
      const folder = posix.dirname(manifest);
      return [manifest, { projects: { [folder]: configure(context.workspaceRoot, folder) } }];
    }),
];
