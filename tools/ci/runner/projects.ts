import { globSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { projectFolders, root } from "../../launch/projects.mjs";
import type { Place } from "./command.ts";

export const manifestOf = (project: string): { name: string; scripts?: Record<string, string> } =>
  JSON.parse(readFileSync(join(root, project, "package.json"), "utf8"));

export const scriptOf = (project: string, script: string): string | undefined =>
  manifestOf(project).scripts?.[script];

/** The folders of the projects that have a script. */
export const projectsWith = (script: string): string[] =>
  projectFolders().filter((project) => scriptOf(project, script));

export const testFilesOf = (project: string): string[] =>
  globSync("test/**/*.test.ts", { cwd: join(root, project) }).sort();

/** The files that a plain `npm test` runs: those of the script `test:main`, or else all. */
export const mainFilesOf = (project: string): string[] =>
  scriptOf(project, "test:main")?.split(" ").slice(1) ?? testFilesOf(project);

/** Runs a command as the project's script would, but saves the start of nx and pnpm. */
export const placeOf = (project: string, env: NodeJS.ProcessEnv = {}): Place => ({
  cwd: project,
  env: { ...env, PATH: `${join(root, project, "node_modules/.bin")}${delimiter}${process.env.PATH}` },
});
