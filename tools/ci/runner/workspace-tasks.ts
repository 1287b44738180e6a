// The tasks that cover the whole workspace. They are targets of this project, and run in the workspace's root.
import { existsSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { projectFolders } from "../../launch/projects.mjs";
import type { Place } from "./command.ts";
import { gatePackages } from "./parts.ts";
import type { Steps } from "./steps.ts";

/** Runs a command as a project's script would. */
export const placeOf = (project: string): Place => ({
  cwd: project,
  env: { PATH: [resolve(project, "node_modules/.bin"), process.env.PATH].join(delimiter) },
});

async function runScripts(steps: Steps, names: string): Promise<void> {
  for (const file of names.split(" ").map((name) => `tools/ci/${name}.ts`))
    await steps.check(file, ["node", "--conditions=@coterie/source", file]);
}

async function lint(steps: Steps): Promise<void> {
  await steps.check("biome", ["biome", "check", "--error-on-warnings", "--diagnostic-level=warn", "."]);
  await runScripts(steps, "layers shape imports exports internal links error-page");
  if (process.env.TEST_FILES === "main") return;
  await steps.check("workflows", [".ci/check-workflows"]);
  await runScripts(steps, "changesets protos");
  // This rule scans the whole workspace even for one file, so biome.json leaves it out.
  const rule = ["--config-path=biome.workspace.json", "--only=nursery/noFloatingPromises"];
  await steps.check("floating promises", ["biome", "lint", ...rule, "."]);
}

/**
 * Compiles all projects and checks their types. One compiler for all of them takes less than half the time of one task for each,
 * because it starts once and reads shared declarations once.
 */
async function compile(steps: Steps): Promise<void> {
  const projects = projectFolders().filter((folder) => existsSync(`${folder}/tsconfig.json`));
  // More checkers would repeat each other's work, and the tests need the other cores. GOGC trades memory (1.4 GB) for
  // fewer garbage collections.
  await steps.check("tsc", ["tsc", "-b", "--checkers", "1", "--builders", "2", ...projects], {
    env: { GOGC: "400" },
  });
  await steps.check("bundles", ["node", "tools/bundle/main.ts", "--all"]);
  // These three projects run more than `tsc -b` and the bundler to build.
  await steps.check("bundle of client", ["node", "tools/bundle/client.ts"]);
  await steps.check("bundle of zookeeper", ["node", "bundle.ts"], placeOf("packages/servers/zookeeper"));
  await steps.check("bundle of coterie", ["node", "build.ts"], placeOf("packages/coterie"));
}

const namesIn = (output: string, pattern: RegExp): string[] => [
  ...new Set([...output.matchAll(pattern)].map(([, name]) => name!)),
];

/** The packages that `release:check` has rejected, if it has tried all. */
export const failedPackages = (output: string): string[] =>
  /^pack: \d+ of \d+ packages/m.test(output) ? namesIn(output, /^pack: (\S+) FAILED$/gm) : [];

/** Selects the rows of the table of `platforms` that have a "no". */
export const failedPlatformChecks = (output: string): string[] =>
  namesIn(output, /^\| (.+?) +\|(?:.*\|)? no +\|/gm).map((name) => `--only=${name}`);

/** Some trials are silent for a long time. */
export const trialSilenceMs: number = 15 * 60_000;
/** The packed packages run as they do for users, without the tests' compile cache. */
const packed: Place = { silenceMs: trialSilenceMs, env: { NODE_COMPILE_CACHE: undefined } };
const releaseCheck = ["node", "tools/release/check.ts", "--no-build"] as const;

export const workspaceTasks: Readonly<Record<string, (steps: Steps) => Promise<void>>> = {
  lint,
  compile,
  // These checks import the packages, so they need the generated code.
  manual: (steps) => runScripts(steps, "addons option-tables limits command-line"),
  "install-together": (steps) =>
    steps.realCheck("release:check --together", [...releaseCheck, "--together", ...gatePackages], packed),
  async tarballs(steps) {
    await steps.realCheck("release:check", releaseCheck, packed, failedPackages);
    const platforms = ["node", "tools/e2e/platforms/src/main.ts", "--no-build"] as const;
    await steps.realCheck("platforms", platforms, packed, failedPlatformChecks);
  },
};
